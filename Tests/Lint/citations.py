# SPDX-License-Identifier: Apache-2.0
"""Prints each page, section or installed file that the project cites, but that does not exist.

Messages, comments, units, examples and the libraries cite in these forms:

    'A disk is lost' in electd-troubleshooting(7)       a section; capitals or a single word need no quotes
    the section "lead" of electd-socket(7)
    "Low-level holds" in docs/applications.adoc         also in a Markdown file, such as README.md
    electd-switch(8), docs/sidecar.adoc                 a page
    /usr/share/doc/electd/examples/upgrade-in-turn      an installed example

man.sh checks the links between the documents.
"""

import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

from harness.paths import ROOT

# Where a string or a comment continues on the next line. Swift has the space before the break.
STRING_BREAK = r'"\s+\+ "|\\\n\s*'
LINE_BREAK = r"\n[ \t]*(?://+|#|\*(?= ))?[ \t]*"

MANUAL_PAGE = r"elect[a-z.-]+\(\d\)"
GUIDE = r"(?<![\w/])(?:docs|Sources)/[\w-]+\.(?:adoc|md)"
MARKDOWN = r"[\w/]*[A-Z]+\.md"
QUOTED = r"""(?<=[ (])['"`“]([^'"`”]+)['"`”]"""
UNQUOTED = r"(?<= )([A-Z]+(?: [A-Z]+)*|[A-Z][a-z]+)"
SECTIONS = (
    rf"(?!`){QUOTED} in ({MANUAL_PAGE}|{GUIDE}|{MARKDOWN})",
    rf"{UNQUOTED} in ({MANUAL_PAGE})",
    rf"section {QUOTED} of ({MANUAL_PAGE})",
)
EXAMPLE = r"/usr/share/doc/electd/examples/([\w.-]*\w)"

# The changelog may name pages that are gone.
LEFT_OUT = ":!CHANGELOG.md"


def source_of(page: str) -> Path:
    if manual := re.fullmatch(r"(.*)\((\d)\)", page):
        return ROOT / f"man/{manual[1]}.{manual[2]}.adoc"
    return ROOT / page


def citations(source: str) -> Iterator[tuple[Path, str | None]]:
    """Yields each cited file, with the section if the text names one."""
    text = re.sub(LINE_BREAK, " ", re.sub(STRING_BREAK, "", source)).replace('\\"', '"')
    for page in re.findall(f"{MANUAL_PAGE}|{GUIDE}", text):
        yield source_of(page), None
    for name in re.findall(EXAMPLE, text):
        yield ROOT / "Packaging/systemd/examples" / name, None
    for form in SECTIONS:
        for cited, page in re.findall(form, text):
            sections = [cited]
            if constant := re.fullmatch(r"\\\((\w+)\)", cited):
                definition = "".join(re.findall(rf"let {constant[1]}\b.*", source))
                sections = re.findall(r'"(.*?)"', definition) or sections
            for section in sections:
                yield source_of(page), section


def texts() -> Iterator[tuple[str, str]]:
    """Yields the name and the contents of each text file of the project."""
    command = ["git", "grep", "--untracked", "-I", "--files-with-matches", "", "--", LEFT_OUT]
    for name in subprocess.check_output(command, cwd=ROOT, text=True).splitlines():
        yield name, (ROOT / name).read_text(errors="replace")


def mistakes() -> Iterator[str]:
    found = [(name, *citation) for name, text in texts() for citation in dict.fromkeys(citations(text))]
    for folder in ("Sources/", "Clients/", "Packaging/"):
        if not any(name.startswith(folder) and section for name, _, section in found):
            yield f"{folder} seems to cite no section at all"
    for name, file, section in found:
        page = file.relative_to(ROOT)
        if not file.exists():
            yield f"{name} cites {page}, which does not exist"
        elif section and not re.search(rf"(?m)^[=#]+ {re.escape(section)}$", file.read_text()):
            yield f"{name} cites '{section}', which {page} does not have"


if __name__ == "__main__":
    for mistake in mistakes():
        print(mistake)
