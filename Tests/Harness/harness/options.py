# SPDX-License-Identifier: Apache-2.0
"""Compares the commands and options of a program with its manual page.

The program describes itself, through `--experimental-dump-help` of swift-argument-parser."""

import json
import re
import subprocess


def _names(argument):
    if argument["kind"] == "positional":
        return {"an operand"}
    return {("--" if name["kind"] == "long" else "-") + name["name"] for name in argument["names"]}


def _commands(command, name=""):
    """Yields the name and the visible options of a command, and of each visible command below it."""
    shown = [argument for argument in command.get("arguments", []) if argument["shouldDisplay"]]
    yield name, set().union(*map(_names, shown))
    for below in command.get("subcommands", []):
        if below["shouldDisplay"] and below["commandName"] != "help":
            yield from _commands(below, f"{name} {below['commandName']}".strip())


def commands(program):
    """The visible options of each command of a program."""
    return dict(_commands(json.loads(subprocess.check_output([program, "--experimental-dump-help"]))["command"]))


def _section(page, title):
    return "".join(re.findall(rf"(?ims)^== {title}\n(.*?)(?=^== |\Z)", page))


def _terms(text):
    """The options that the lists in a text explain."""
    terms = re.findall(r"(?m)^(.*)::$", text)
    options = {option for term in terms for option in re.findall(r"(?:`|, )(--?[a-z][a-z-]*)", term)}
    return options | ({"an operand"} if any(re.fullmatch(r"_[a-z]+_", term) for term in terms) else set())


def differences(program, page, unparsed=(), omitted=()):
    """A sentence for each difference between a program and the text of its page.

    The section OPTIONS explains what several commands share, and each command has a subsection of COMMANDS, or of
    another section with that word in its title.
    `unparsed` are the options that the program reads before its parser does, and `omitted` are the commands that the
    page leaves out on purpose."""
    real = {name: options for name, options in commands(program).items() if name not in omitted}
    shared = _terms(_section(page, "OPTIONS"))
    parts = re.findall(r"(?ms)^=== ([^\n]*)\n(.*?)(?=^=== |\Z)", _section(page, "[A-Z ]*COMMANDS[A-Z ]*"))
    explained = {name: _terms(text) for name, text in parts}

    found = [f"no command has {one}" for one in shared - set(unparsed).union(*real.values())]
    found += [f"there is no command {name}" for name in explained.keys() - real.keys()]
    for name, options in real.items():
        only_groups_others = options <= real[""] and any(other.startswith(f"{name} ") for other in real)
        if name and name not in explained and not only_groups_others:
            found.append(f"the page lacks the command {name}")
        own = explained.get(name, set())
        found += [f"the page lacks {one} of '{name}'" for one in options - own - shared]
        found += [f"'{name}' does not have {one}" for one in own - options]
    return sorted(found)
