# SPDX-License-Identifier: Apache-2.0
"""Prints each section of the manual that a message or a comment cites, but that its page does not have.

A citation has the form `'A disk is lost' in electd-troubleshooting(7)`. Capitals or a single word need no quotes.
"""

import re
from collections.abc import Iterator

from harness import pages
from harness.paths import ROOT

# Where Swift continues a string or a comment on the next line.
LINE_BREAK = r'"\s+\+ "|\\\n\s*|\n\s*///?'
QUOTED = r"""(?<= )['"]([^'"\n]+)['"]"""
UNQUOTED = r"(?<= )([A-Z]+(?: [A-Z]+)*|[A-Z][a-z]+)"
CITATION = rf"(?:{QUOTED}|{UNQUOTED}) in (elect[a-z.-]+)\((\d)\)"


def citations(source: str) -> Iterator[tuple[str, str]]:
    """Yields each cited section with its page."""
    text = re.sub(LINE_BREAK, "", source).replace('\\"', '"')
    for quoted, unquoted, name, number in re.findall(CITATION, text):
        sections = [quoted or unquoted]
        if constant := re.fullmatch(r"\\\((\w+)\)", quoted):
            definition = "".join(re.findall(rf"let {constant[1]}\b.*", text))
            sections = re.findall(r'"(.*?)"', definition) or sections
        for section in sections:
            yield section, f"{name}.{number}"


def mistakes() -> Iterator[str]:
    files = [file for folder in ("Sources", "HTTP/Sources") for file in sorted((ROOT / folder).rglob("*.swift"))]
    found = [(file, *citation) for file in files for citation in citations(file.read_text())]
    if not found:
        yield "the sources seem to cite no section at all"
    for file, section, page in found:
        if f"== {section}\n" not in pages.read(page):
            yield f"{file.relative_to(ROOT)} cites '{section}', which {page} does not have"


if __name__ == "__main__":
    for mistake in mistakes():
        print(mistake)
