# SPDX-License-Identifier: Apache-2.0
"""The examples of the manual, of the guides and of the READMEs for users, as a reader copies them."""

import functools
import json
import re

from harness.paths import ROOT

LISTING = r"(?ms)^----\n(.*?)^----$"
FENCED = r"(?ms)^```\w*\n(.*?)^```$"

# The examples that cases have asked for. Tests/conftest.py compares them with the marker `example`.
taken = set()


def sources():
    """The files of the manual, then those of the guides, and then the wire format."""
    return [path for directory in ("man", "docs", "Sources") for path in sorted((ROOT / directory).glob("*.adoc"))]


def read(*names):
    """The text of these pages, one after the other. A name is that of the file, such as `electd.7` or `sidecar`."""
    paths = {path.stem: path for path in sources()}
    return "\n".join(paths[name].read_text() for name in names)


@functools.cache
def examples():
    """Each example with its page, in the order of the text: `(page, text)`."""
    found = []
    for path in sources():
        text = path.read_text()
        found += [(path.stem, block) for block in listings(text) + literals(text)]
    for path in (ROOT / "README.md", ROOT / "Sources/API/ElectClient/ElectClient.docc/ElectClient.md"):
        text = path.read_text()
        found += [(path.name, block) for block in indented(re.sub(FENCED, "", text)) + re.findall(FENCED, text)]
    for path in [*sorted(ROOT.glob("Clients/*/README.md")), ROOT / "Packaging/ansible/README.md"]:
        found += [(str(path.parent.relative_to(ROOT)), block) for block in re.findall(FENCED, path.read_text())]
    return found


def named(page, beginning):
    """The examples of this page that begin with this text."""
    return [text for name, text in examples() if name == page and text.startswith(beginning)]


def take(texts):
    """Notes that a case is about to run these examples, and returns them."""
    taken.update(texts)
    return texts


def example(page, beginning):
    """The one example of this page that begins with this text, for a case to run."""
    found = named(page, beginning)
    assert len(found) == 1, f"{page} has {len(found)} examples that begin with {beginning!r}"
    return take(found)[0]


def listings(text):
    """The code blocks of AsciiDoc: the lines between two lines of four hyphens."""
    return re.findall(LISTING, text)


def literals(text):
    """The other forms in which AsciiDoc shows code: between lines of dots, fenced, or as an indented paragraph."""
    text = re.sub(LISTING, "", text)
    forms = (r"(?ms)^\.{4}\n(.*?)^\.{4}$", FENCED, r"(?<=\n\n)((?:[ \t]+\S.*\n)+)")
    return [block for form in forms for block in re.findall(form, text)]


def exchanges(text):
    """The calls in a text about the socket, each with its reply. Omitted objects and arrays are empty."""
    blocks = take([block for block in listings(text) if block.startswith("> ")])
    pairs = [pair.split("\n< ") for block in blocks for pair in block[2:].split("\n> ")]
    return [(json.loads(call), json.loads(re.sub(r"(?<=[{\[])\.\.\.", "", reply))) for call, reply in pairs]


def indented(text):
    """The code blocks of Markdown: lines that are indented by four spaces, after an empty line."""
    blocks = re.findall(r"(?<=\n\n)((?:    .*\n|\n(?=    ))+)", text)
    return [re.sub(r"(?m)^    ", "", block) for block in blocks]


def fits(example, output):
    """Whether the output has each line of an example, in this order. Numbers may differ.

    `...` at the end of a line stands for any text."""
    lines = iter([words(line) for line in folded(output)])
    for line in folded(example):
        wanted, dots, _ = words(line).partition("...")
        if not any(line.startswith(wanted) if dots else line == wanted for line in lines):
            return False
    return True


def folded(text):
    """The lines of a text. A line that was wrapped for a narrow page is one again."""
    return [line for line in re.sub(r"\n {9}(?=\S)", " ", text).split("\n") if line.strip()]


def words(line):
    """A line with 0 for every number, duration and identity."""
    line = re.sub(r"\b[0-9a-f]{12}\b", "0", line)
    line = re.sub(r"\d{4}-\d\d-\d\dT[\d:]*Z", "0", line)
    line = re.sub(r"\d+(\.\d+)?", "0", line)
    line = re.sub(r"\b0 ?(d|h|min|s|ms|us)\b( 0(h|min|s|ms|us)\b)*", "0s", line)
    return re.sub(r"\s+", " ", line).strip()
