# SPDX-License-Identifier: Apache-2.0
"""Puts many mutants into one build, because a build takes much longer than the test that catches a mutant.

The body of a function gets one branch for each of its mutants, and a file selects the branch when the program runs:

    func expire() { if chosenMutant == 7 { BROKEN BODY } else { BODY } }
"""

import re
from collections import defaultdict
from pathlib import Path

from mutant import ListError, Mutant

Place = tuple[int, int]

# Comments, strings and the default value `= {}` are matched so that the braces in them do not count.
TOKEN = re.compile(r'//.*|(#*)"""(?s:.*?)"""\1|#".*?"#|"(?:\\.|[^"\\\n])*"|= \{\}|[{}]')
# What stands before the opening brace of a function, initializer, subscript or computed property.
DECLARATION = re.compile(r"\bfunc |(?<![.\w])(init\??|subscript)\(|\bvar \w+: [^=\n]+\Z")
INITIAL_VALUE = re.compile(r"\b(?:let|var) \w+(?:: [^=\n]+)? = (.+)")

# The choice is in a file, because some tests start programs with an empty environment.
SELECTOR = """import Glibc

@usableFromInline let chosenMutant: Int = {{
    var file = stat()
    return unsafe stat("{path}", &file) == 0 ? file.st_size : 0
}}()
"""


def selector(path: Path) -> str:
    """The source that defines `chosenMutant` in each mutated module, as the size of the file at `path`."""
    return SELECTOR.format(path=path)


def bodies(text: str) -> list[Place]:
    """Where the bodies of the outermost functions begin and end, without their braces."""
    found = []
    depth = begin = last = 0
    for token in TOKEN.finditer(text):
        if token[0] == "{":
            if depth:
                depth += 1
            elif DECLARATION.search(TOKEN.sub("", text[last : token.start()])):
                depth, begin = 1, token.end()
            last = token.end()
        elif token[0] == "}":
            if depth == 1:
                found.append((begin, token.start()))
            depth, last = max(0, depth - 1), token.end()
    return found


def branch_of(mutant: Mutant, text: str) -> tuple[Place, str]:
    """The body or the property's initial value that a mutant changes, and its text after the change."""
    broken = mutant.apply(text)
    for begin, end in bodies(text) + [value.span(1) for value in INITIAL_VALUE.finditer(text)]:
        if broken.startswith(text[:begin]) and broken.endswith(text[end:]):
            return (begin, end), broken[begin:].removesuffix(text[end:])
    raise ListError(f"{mutant.name}: it must change only the body of one function, or one initial value")


def with_branches(text: str, numbers: dict[Mutant, int]) -> str:
    """Returns a source file with a branch for each of these mutants."""
    branches: dict[Place, str] = defaultdict(str)
    for mutant, number in numbers.items():
        place, broken = branch_of(mutant, text)
        branches[place] += f"if chosenMutant == {number} {{ {broken}\n}} else "
    for begin, end in sorted(branches, reverse=True):
        text = f"{text[:begin]} {branches[begin, end]}{{ {text[begin:end]}\n}} {text[end:]}"
    return text
