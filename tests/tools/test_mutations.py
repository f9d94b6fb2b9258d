# SPDX-License-Identifier: Apache-2.0
"""Each kind of mutation compiles and has its effect, and a sample keeps to its diff."""

import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import mutations
import needed_conditions
from needed_conditions import draw_sample, git

PROGRAM = """\
#include <stdio.h>
struct pair { const char *name; int n; };
int main(int count, char **words)
{
    static const struct pair PAIRS[1 + 1] = {{.name = "a", .n = 4}, {.name = "b < c", .n = 5}};
    struct pair p = {.n = PAIRS[count].n};
    if (words && p.n >= // a comment
                     5)
        printf("%d", p.n + 2);
}
"""
OUTPUTS = {
    "base/a.c:6: the initialiser PAIRS[count].n": "",
    "base/a.c:6: the index count (changed to 0)": "",
    "base/a.c:7: the condition words && p.n >= // a comment 5": "",
    "base/a.c:7: the operand words": "7",
    "base/a.c:7: the operand p.n >= // a comment 5": "7",
    "base/a.c:7: the comparison p.n >= // a comment 5 (changed to p.n > 5)": "",
    'base/a.c:9: the statement printf("%d", p.n + 2)': "",
    "base/a.c:9: the value 2 (changed to 3)": "8",
}


class Mutations(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.object(needed_conditions, "ROOT", self.root))
        (self.root / "base").mkdir()
        (self.root / "base/a.c").write_text(PROGRAM)

    def test_each_switch_has_its_effect(self):
        def output(switched_on):
            (self.root / "switches").write_bytes(bytes(mutations.IS_ON * (m == switched_on) for m in planted))
            return subprocess.check_output(["./a.out"], cwd=self.root, env={"MUTATIONS": "switches"}, text=True)

        planted = mutations.find(self.root, "base/a.c")
        source = mutations.apply(self.root, "base/a.c", planted)
        subprocess.run(["cc", "-xc", "-"], input=source, text=True, cwd=self.root, check=True)
        self.assertEqual(output(None), "7")
        self.assertEqual({str(m): output(m) for m in planted}, OUTPUTS)

    @unittest.skipUnless(shutil.which("git"), "git is not installed")
    def test_a_sample_keeps_to_its_seed_and_diff(self):
        git("init")
        git("add", ".")
        git("-c", "user.name=t", "-c", "user.email=t@example.org", "commit", "--no-gpg-sign", "--message=first")
        commit = git("rev-parse", "--short", "HEAD")
        self.assertEqual(draw_sample(4, 1, None), draw_sample(4, 1, None))
        self.assertNotEqual(draw_sample(4, 1, None)[0], draw_sample(4, 2, None)[0])
        git("mv", "base/a.c", "base/b.c")
        (self.root / "base/b.c").write_text(PROGRAM.replace("+ 2", "+ 3"))
        sample, origin = draw_sample(2, 7, "HEAD")
        self.assertEqual([m.line for m in sample], [9, 9])
        self.assertEqual(origin, f"2 of 2 possible mutations, with the seed 7, at commit {commit}-dirty, "
                                 f"from the diff since {commit}")
        self.assertRaisesRegex(SystemExit, "cannot draw 3 of 2", draw_sample, 3, 7, "HEAD")


if __name__ == "__main__":
    unittest.main()
