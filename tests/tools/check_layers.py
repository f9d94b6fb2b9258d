#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Checks who includes whom: every #include "…" must be written from the root and be allowed by the
table of docs/architecture.md. Prints each violation and the number of files read."""
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]

# room -> rooms it may include, itself always included
CORE = ["base/core"]
SEAM = [*CORE, "base/env", "base/outlet", "base/text", "base/model", "base/trace"]
PROGRAM = [*SEAM, "base/service"]
ALLOWED = {
    "base/core": [],
    "base/env": CORE,
    "base/text": CORE,
    "base/model": [*CORE, "base/text"],
    "base/outlet": [*CORE, "base/env", "base/model"],
    "base/trace": SEAM,
    "base/service": SEAM,
    "base/io": SEAM,
    "gossip": SEAM,
    "rules": SEAM,
    "notify": SEAM,
    "alertmanager/states": PROGRAM,
    "alertmanager/config": [*PROGRAM, "notify"],
    "alertmanager": [*PROGRAM, "gossip", "notify", "alertmanager/states", "alertmanager/config"],
    "vmalert/notifiers": [*PROGRAM, "rules"],
    "vmalert/state": [*PROGRAM, "rules"],
    "vmalert/write": [*PROGRAM, "rules"],
    "vmalert/cluster": [*PROGRAM, "rules"],
    "vmalert": [*PROGRAM, "rules", "vmalert/cluster", "vmalert/notifiers", "vmalert/state", "vmalert/write"],
}
ALLOWED["alertmanager/events"] = [*PROGRAM, "notify", "alertmanager/states", "alertmanager/config"]
ALLOWED["alertmanager/history"] = [*PROGRAM, "notify", "alertmanager/states"]
ALLOWED["alertmanager"] += ["alertmanager/events", "alertmanager/history"]
ALLOWED["alertmanager/api"] = [*ALLOWED["alertmanager"], "alertmanager"]
ALLOWED["alertmanager/amtool"] = [*ALLOWED["alertmanager/api"], "alertmanager/api"]
ALLOWED["alertmanager/app"] = ALLOWED["alertmanager/amtool"]
ALLOWED["vmalert/web"] = [*ALLOWED["vmalert"], "vmalert"]
ALLOWED["vmalert/app"] = [*ALLOWED["vmalert/web"], "vmalert/web"]
ALLOWED["vmalert/tool"] = ALLOWED["vmalert/web"]
ALLOWED["vmalert/tool/app"] = [*ALLOWED["vmalert/tool"], "vmalert/tool", "vmalert/app"]

# Files of the programs that may stand on the real world.
MAY_USE_IO = re.compile(r"^(alertmanager|vmalert)/(main|[a-z]+/main)\.c$")
# Third-party headers that only one room may see.
ONLY_IN = {
    "alertmanager/history": ["sqlite3.h"],
    "base/io": ["uv.h", "curl/", "microhttpd.h", "ares.h", "gnutls/", "openssl/", "librdkafka/"],
    "base/text": ["cjson/", "yaml.h", "re2/", "zstd.h", "zlib.h", "snappy-c.h", "unistr.h", "unictype.h", "unicase.h"],
}
# Single files that may see a header of another room's: AES-GCM where libsodium has none.
MAY_USE = {("base/text/aead.c", "gnutls/"), ("base/text/digest.c", "gnutls/")}


def room_of(path):
    """The longest folder that has a row; env.h, and the files that start a program, are rooms of
    their own."""
    stem = path.rsplit(".", 1)[0]
    if stem.endswith("/main"):
        stem = stem[: -len("main")] + "app"
    while stem not in ALLOWED:
        stem = stem.rpartition("/")[0]
    return stem


def check_file(path):
    text = path.read_text(errors="replace")
    name = str(path.relative_to(ROOT))
    room = room_of(name)
    bad = []
    for number, line in enumerate(text.splitlines(), 1):
        ours = re.match(r'\s*#\s*include\s+"([^"]+)"', line)
        theirs = re.match(r"\s*#\s*include\s+<([^>]+)>", line)
        if theirs:
            for owner, prefixes in ONLY_IN.items():
                if room == owner or any((name, p) in MAY_USE for p in prefixes):
                    continue
                if any(theirs[1].startswith(p) for p in prefixes):
                    bad.append((number, f"<{theirs[1]}> belongs to {owner}"))
            continue
        if not ours:
            continue
        target = ours[1]
        if target.endswith(".pb-c.h"):
            continue
        if not (ROOT / target).exists():
            bad.append((number, f'"{target}" is not written from the root'))
            continue
        to = room_of(target)
        if to == room or to in ALLOWED[room]:
            continue
        if to == "base/io" and MAY_USE_IO.match(name):
            continue
        bad.append((number, f"{room} may not include {to} ({target})"))
    return [f"{name}:{number}: {why}" for number, why in bad]


def main():
    files = [
        p
        for folder in ["base", "gossip", "rules", "notify", "alertmanager", "vmalert"]
        for p in sorted((ROOT / folder).rglob("*"))
        if p.suffix in (".c", ".h", ".cc")
    ]
    if not files:
        sys.exit("no source files found")
    bad = [line for p in files for line in check_file(p)]
    print("\n".join(bad))
    print(f"layers: {len(files)} files read, {len(bad)} violations")
    sys.exit(1 if bad else 0)


if __name__ == "__main__":
    main()
