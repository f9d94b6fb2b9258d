# SPDX-License-Identifier: Apache-2.0
"""Every flag in the programs' help is named in a test of behaviour, or is listed as having no effect.

This is a search for text, which notices a new flag without a test. It cannot see whether the test depends on the flag: to
find that out, run the test without it. Nor does it see hidden flags, or tell apart commands whose flags have the same name.
"""
import fnmatch
import re
import unittest

from sources import ROOT, interface, read
from test_flags_clients import URL_FLAGS

# Left out: tests of the flag parsers, and recorders and interop tests, which pass flags to upstream's programs.
BEHAVIOUR = ["e2e/harness.py", "e2e/test_*.py", "sim/vmalert*/*.c", "sim/builtin_alerts/*.[ch]", "golden/cases/am-amtool.json",
             "unit/alertmanager/test_amtool_*.c", "unit/vmalert/test_logging.c"]
SPELLED_AS = {"--worker": "import -w"}


def exemptions():
    """[(program, pattern of flags), …]"""
    section = read("docs/reference/compatibility.md").partition("## Accepted, and without effect")[2].partition("\n## ")[0]
    return [(program, pattern) for program, cell in re.findall(r"(?m)^\| ([\w-]+)[^|]*\|([^|]*)", section)
            for pattern in re.findall(r"`(-[^`]+)`", cell)]


def text_of_tests():
    text = "".join(path.read_text() for pattern in BEHAVIOUR for path in (ROOT / "tests").glob(pattern))
    return re.sub(r"-\{client}(\.[\w.]+)", lambda family: " ".join(f"-{client}{family[1]}" for client in URL_FLAGS), text)


class FlagsUsed(unittest.TestCase):
    def test_every_flag_is_used_or_exempt(self):
        text, exempt = text_of_tests(), exemptions()
        used = set(re.findall(r"""["' ]--?(?:no-)?([\w.-]+)""", text))
        listed = [(program, flag) for program, *_, flag in interface("flag")]
        self.assertEqual({program for program, _ in listed}, {"alertmanager", "amtool", "vmalert", "vmalert-tool"})

        def is_used(flag):
            return SPELLED_AS[flag] in text if flag in SPELLED_AS else flag.lstrip("-") in used

        def is_exempt(program, flag):  # vmalert's exemptions also hold for vmalert-tool
            return any(program.startswith(where) and fnmatch.fnmatchcase(flag, pattern) for where, pattern in exempt)

        unused = [(program, flag) for program, flag in listed if len(flag) > 2 and not is_used(flag)]
        self.assertEqual([row for row in unused if not is_exempt(*row)], [], "add tests to tests/e2e/test_flags_*.py")


if __name__ == "__main__":
    unittest.main()
