# SPDX-License-Identifier: Apache-2.0
"""Finds commands that a message has as plain text, where they get neither shell quoting nor the instance.

Comments and help texts are exempt, because they describe a command in general.
"""

import pathlib
import re
import sys

# These files have a help text outside a `discussion:`, a comment for a generated file, and a search for commands.
EXEMPT = {"Overview.swift", "GateFiles.swift", "Instance+Refusal.swift"}
PROSE = re.compile(r'^ *//[^\n]*|discussion:\s*(?:""".*?"""|"[^\n]*")', re.MULTILINE | re.DOTALL)
# A command that depends on the instance, or any other command with a value in it.
COMMAND = re.compile(r"""(?<![\w)])'(?:(?:electctl|electd|systemctl|journalctl)[ "\\]|[a-z][\w-]* [^'"\n]*\\\()""")


def plain_commands(file: pathlib.Path) -> list[str]:
    code = PROSE.sub(lambda prose: "\n" * prose[0].count("\n"), file.read_text())
    return [
        f'{file}:{number}: write this command as \\(command: "..."); see ShellCommand.swift'
        for number, line in enumerate(code.splitlines(), 1)
        if COMMAND.search(line)
    ]


def main() -> None:
    files = [file for file in sorted(pathlib.Path("Sources").rglob("*.swift")) if file.name not in EXEMPT]
    wrong = [line for file in files for line in plain_commands(file)]
    print("\n".join(wrong) or "no message has a command as plain text")
    sys.exit(bool(wrong))


if __name__ == "__main__":
    main()
