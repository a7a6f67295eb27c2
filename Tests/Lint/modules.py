# SPDX-License-Identifier: Apache-2.0
"""Checks the tables of Sources/README.md: the code and Package.swift import exactly what they allow, and the functions
that they name are in those files.

    python3 Tests/Lint/modules.py             prints the differences, and exits with 1 if there are any
    REWRITE=1 python3 Tests/Lint/modules.py   first writes the imports of Package.swift into the tables
"""

import os
import pathlib
import re
import sys

TABLES = pathlib.Path("Sources/README.md")
ROW = re.compile(r"(?m)^(\| (`[^|\n]*) \| [^|\n]* \|)([^|\n]*)\|$")
FUNCTIONS = re.compile(r"(?m)^\| [\w ]*\| (`[^|]+\.swift`) \| (.*?) \|")
TARGET = r'(?:\.t|T)arget\(\s*name: "([^"]+)"(?:,\s*dependencies: \[([^\]]*)\])?'
IMPORT = r"(?m)^(?:@\w+ )?(?:\w+ )?import (?:struct |enum |func )?(\w+)"


def names(text):
    return set(re.findall(r'[`"]([^`"]+)[`"]', text))


def main():
    targets = re.findall(TARGET, pathlib.Path("Package.swift").read_text())
    declared = {module: names(dependencies) for module, dependencies in targets}

    def rewritten(row):
        imports = set().union(*(declared.get(module, set()) for module in names(row[2])))
        cell = ", ".join(f"`{module}`" for module in sorted(imports, key=str.lower))
        return f"{row[1]} {cell} |" if cell else f"{row[1]} |"

    if os.environ.get("REWRITE"):
        TABLES.write_text(ROW.sub(rewritten, TABLES.read_text()))
    rows = ROW.findall(TABLES.read_text())
    allowed = {module: names(imports) for _, modules, imports in rows for module in names(modules)}
    directories = {path.name: path for path in pathlib.Path("Sources").glob("*/*") if path.is_dir()}

    wrong = [
        f"Sources/README.md has no row for {module}"
        for module in sorted(set(declared) & set(directories) - set(allowed))
    ]
    for module, imports in allowed.items():
        if module not in directories:
            wrong.append(f"Sources/README.md has a row for {module}, which does not exist")
            continue
        code = "".join(file.read_text() for file in directories[module].rglob("*.swift"))
        for where, found in (
            ("Package.swift", declared.get(module, set())),
            ("the code", {name.replace("_", "-") for name in re.findall(IMPORT, code)} & set(allowed)),
        ):
            for other in sorted(found ^ imports):
                verb = "imports" if other in found else "does not import"
                wrong.append(f"{module} {verb} {other} in {where}, unlike in Sources/README.md")
    files = {path.name: path.read_text()
             for module in ("electctl", "Daemon", "Election", "Placement", "JobRules", "electd-switch")
             for path in directories[module].rglob("*.swift")}
    for file, functions in FUNCTIONS.findall(TABLES.read_text()):
        for function in sorted(names(functions)):
            if not re.search(rf"func {function}\b", "".join(files.get(name, "") for name in names(file))):
                wrong.append(f"{file} has no function {function}, unlike in Sources/README.md")
    print("\n".join(wrong) or f"{len(allowed)} modules have the right imports")
    sys.exit(bool(wrong))


if __name__ == "__main__":
    main()
