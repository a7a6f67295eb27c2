# SPDX-License-Identifier: Apache-2.0
"""Checks that a test has every refusal in the code.

    python3 Tests/Lint/refusals.py

A refusal is a Swift literal in one of the places of SOURCES, with any text for its insertions. The whole sentence must
be in a table of Tests/Loopback/Refusals, in a story, or in a literal of a test. Prints each mistake.
"""

import glob
import re

# The places of refusals: a module, and a text in the first line of a declaration or statement, whose block is read. In
# `Election`, calls such as `Refused(` and `refuseJoin(` are found as well.
SOURCES = [
    ("Config", "extension Configuration.Label {"),
    ("Daemon", "func objection(among"),
    ("Daemon", "func objection(to key"),
    ("Daemon", "func objection(toOld"),
    ("Daemon", "func objection(for name"),
    ("Daemon", "func allows("),
    ("Daemon", "func lastingObstacle("),
    ("ElectTypes", "enum HostName"),
    ("ElectClient", "case .unreachable(let socket, .permissionDenied):"),
    ("ElectTypes", "static func objection(to name"),
    ("Election", "static func objection(to"),
    ("Election", "func objection("),
    ("Election", "struct Member:"),
    ("Election", "struct Settings:"),
    ("Election", "enum RecoveryDecreeError:"),
    ("Election", "func enqueue(_ queued"),
    ("Election", "func handleAsk("),
    ("Election", "func requireQuorum("),
    ("Linux", "case .locked(let path, let holder?):"),
    ("StateStore", "enum BootstrapError:"),
    ("StateStore", "func recover("),
    ("StateStore", "var reasonToStay"),
    ("StateStore", "func readRecord("),
    ("StateStore", "func message("),
    ("RecordFormat", "struct Unreadable:"),
    ("electctl", "guard readLine()"),
    ("electctl", "exists\n"),
    ("electctl", "guard answer.role"),
    ("electctl", "isForbidden\n"),
]

# Refusals that no command can cause.
EXCEPT = [
    # electd checks names, addresses and labels by the rules of electd.conf before the replica does.
    "a label of * has no name: write key=value",
    "an address of * has more than * bytes",
    "the label * of * has more than * bytes",
]

# Stands for an insertion.
ANY = "\0"


def literals(text):
    """The string literals of Swift code, without comments and traps. Literals that are added with + are one."""
    found, at, isJoined = [], 0, False
    while at < len(text):
        if text.startswith("//", at):
            at = text.find("\n", at)
        elif text[at] == '"':
            isTrap = text.endswith("broken(", 0, at)
            value, at = literal(text, at)
            plus = re.compile(r"\s*\+\s*").match(text, at)
            if plus:
                at = plus.end()
                if text[at] != '"':
                    value += ANY
            if isJoined:
                found[-1] += value
            elif not isTrap:
                found.append(value)
            isJoined = bool(plus) and text[at] == '"'
        else:
            at += 1
    return found


def literal(text, at):
    """The literal that begins at `at`, and the position after it."""
    mark = '"""' if text.startswith('"""', at) else '"'
    at += len(mark)
    value = ""
    while not text.startswith(mark, at):
        if text[at] != "\\":
            value += text[at]
            at += 1
        elif text[at + 1] == "(":
            value += ANY
            at = insertion(text, at + 2)
        else:
            value += "" if text[at + 1] == "\n" else text[at + 1]
            at += 2
    if mark == '"""':
        value = re.sub(r"\s+", " ", value).strip()
    return value, at + len(mark)


def insertion(text, at):
    """The position after the parenthesis that ends this insertion."""
    depth = 1
    while depth:
        if text[at] == '"':
            at = literal(text, at)[1]
            continue
        depth += {"(": 1, ")": -1}.get(text[at], 0)
        at += 1
    return at


def blocks(text, start):
    """The blocks whose first line has `start`. A block ends before the next line that is not indented deeper."""
    for found in re.finditer(re.escape(start), text):
        begin = text.rfind("\n", 0, found.start()) + 1
        lines = text[begin:].split("\n")
        depth = [len(line) - len(line.lstrip()) for line in lines]
        ends = [at for at in range(1, len(lines)) if lines[at] and depth[at] <= depth[0]]
        # The line that closes a list of parameters also opens the body.
        while lines[ends[0]].lstrip().startswith(")"):
            ends.pop(0)
        yield "\n".join(lines[: ends[0]])


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


def said():
    """Each refusal in the code once, with its module."""
    found = {}
    modules = {}
    for path in sorted(glob.glob("Sources/*/**/*.swift", recursive=True)):
        modules.setdefault(path.split("/")[2], []).append(read(path))
    texts = []
    for module, start in SOURCES:
        parts = [part for text in modules[module] for part in blocks(text, start)]
        if not parts:
            raise SystemExit(f"cannot find '{start}' in the module {module}; correct SOURCES in Tests/Lint/refusals.py")
        texts += [(module, part) for part in parts]
    for text in modules["Election"]:
        for refused in re.finditer(r"\b[rR]efuse\w*\(", text):
            texts.append(("Election", text[refused.end() : insertion(text, refused.end())]))
    for module, text in texts:
        for sentence in literals(text):
            if len(re.findall(r"[A-Za-z]{2,}", sentence)) >= 2 and " " in sentence.strip():
                found.setdefault(sentence, module)
    return found


def main():
    tables = [read(path) for path in glob.glob("Tests/Loopback/Refusals/*.txt")]
    heard = [row.replace("\n", " ") for table in tables for row in re.split(r"(?m)^\$ .*\n", table)]
    heard += [read(path) for path in glob.glob("Tests/*/*Tests/testdata/*.txt")]
    for path in glob.glob("Tests/*/*Tests/*.swift"):
        heard += literals(read(path))
    heard = "\n".join(heard)
    for sentence, name in said().items():
        shown = re.sub("\0+", "*", sentence)
        pattern = re.compile(".+".join(map(re.escape, re.split("\0+", sentence))))
        if shown not in EXCEPT and not pattern.search(heard):
            print(f"{name}: no test has: {shown}")


if __name__ == "__main__":
    main()
