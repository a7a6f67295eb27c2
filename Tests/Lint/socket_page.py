# SPDX-License-Identifier: Apache-2.0
"""Prints each difference between the two pages about the socket and the interfaces in Sources/API/Control."""

import re

from harness import pages
from harness.paths import ROOT

PAGE = pages.read("electd-socket.7", "socket-api")
# Every Varlink service declares these errors, but electd never sends them.
UNUSED = {"org.varlink.service.MethodNotImplemented", "org.varlink.service.PermissionDenied"}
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
    for chapter in re.findall(r"(?ims)^== METHODS.*?(?=^== )", PAGE):
        introduction, *sections = chapter.split("\n=== ")
        for call, reply in pages.exchanges(chapter):
            name = call["method"]
            shown.add(name)
            given, returned = methods.get(name, (set(), set()))
            compare(f"example of {name}", given | call.get("parameters", {}).keys(), given)
            compare(f"reply of {name}", set(reply["parameters"]), returned - RARE)
        # A method without a section of its own leaves its parameters to the interface.
        for section in sections:
            [(call, _)] = pages.exchanges(section)
            name = call["method"]
            given, _ = methods.get(name, (set(), set()))
            compare(f"heading of {name}", {section.split()[0]}, {name.split(".")[-1]})
            named = words(introduction + section) & given
            compare(f"parameters of {name}", named | call.get("parameters", {}).keys(), given)
    compare("methods", shown, set(methods))

    listed = dict(re.findall(r"(?ms)^`([a-z.]+\.[A-Z]\w+)`::\n(.*?)\n\n", PAGE))
    compare("errors", set(listed), set(errors) - UNUSED)
    for name in listed.keys() & errors.keys():
        compare(f"fields of {name}", words(listed[name]) & errors[name], errors[name] - {"message"})


main()
