# SPDX-License-Identifier: Apache-2.0
"""Prints each difference between the examples of the socket's methods and the interfaces in Sources/API/Control."""

import re

from harness import pages
from harness.paths import ROOT

PAGE = pages.read("electd-socket.7")
FURTHER_CALLS = (ROOT / "Tests/Loopback/socket_calls.adoc").read_text()
# A healthy cluster does not send these fields to a program.
RARE = {"unready", "configured_boottime_ns"}


def fields(text):
    return set(re.findall(r"(\w+):", text))


def words(text):
    return set(re.findall(r"`(\w+)`", text))


def compare(what, page, interface):
    if page != interface:
        print(f"{what}: only in the page {sorted(page - interface)}, only in the interface {sorted(interface - page)}")


def main():
    methods, errors = {}, {}
    for file in (ROOT / "Sources/API/Control").glob("*.varlink"):
        text = re.sub("#.*", "", file.read_text())
        for name, given, returned in re.findall(r"method (\w+)\(([^)]*)\) -> \(([^)]*)\)", text):
            methods[f"{file.stem}.{name}"] = fields(given), fields(returned)
        errors |= {f"{file.stem}.{name}": fields(text) for name, text in re.findall(r"error (\w+) \(([^)]*)\)", text)}

    shown = set()
    for call, reply in pages.exchanges(PAGE + FURTHER_CALLS):
        name = call["method"]
        shown.add(name)
        given, returned = methods.get(name, (set(), set()))
        if "error" in reply:
            returned = errors.get(reply["error"], set())
        compare(f"example of {name}", given | call.get("parameters", {}).keys(), given)
        compare(f"reply of {name}", set(reply["parameters"]), returned - RARE)
    compare("methods", shown, set(methods))

    # A method without a section of its own leaves its parameters to the interface.
    [chapter] = re.findall(r"(?ms)^== METHODS.*?(?=^== )", PAGE)
    for section in chapter.split("\n=== ")[1:]:
        [(call, _)] = pages.exchanges(section)
        name = call["method"]
        given, _ = methods.get(name, (set(), set()))
        compare(f"heading of {name}", {section.split()[0]}, {name.split(".")[-1]})
        compare(f"parameters of {name}", (words(section) & given) | call.get("parameters", {}).keys(), given)

    named = set(re.findall(r"`(io\.electd\.[A-Z]\w+)`", PAGE))
    compare("errors", named, named & errors.keys())


main()
