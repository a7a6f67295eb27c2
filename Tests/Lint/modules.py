# SPDX-License-Identifier: Apache-2.0
"""Checks the READMEs of the folders in Sources: the code and Package.swift import exactly what their tables allow, and
the files that they and ARCHITECTURE.md name exist. Also, Consensus and Platform import nothing of Job but JobTypes, and only
in the files of job-importers.txt. Finally, each type that runs on a host has a name of its own.

    python3 Tests/Lint/modules.py             prints the differences, and exits with 1 if there are any
    REWRITE=1 python3 Tests/Lint/modules.py   first writes the imports of Package.swift into the tables
"""

import collections
import os
import pathlib
import re
import sys

READMES = sorted(pathlib.Path("Sources").glob("*/README.md"))
TABLE = re.compile(r"(?m)^\| module \|.*\n(?:\|.*\n)+")
ROW = re.compile(r"(?m)^(\| (`[^|\n]*) \| [^|\n]* \|)([^|\n]*)\|$")
TARGET = r'(?:\.t|T)arget\(\s*name: "([^"]+)"(?:,\s*dependencies: \[([^\]]*)\])?'
IMPORT = r"(?m)^(?:@\w+ )?(?:\w+ )?import (?:struct |enum |func )?(\w+)"
BELOW_THE_JOB = ("Consensus", "Platform")
TYPE = r"(?m)^(?:\w+ )*(?:struct|class|enum|protocol) (\w+)"


def names(text):
    return set(re.findall(r'[`"]([^`"]+)[`"]', text))


def repeated_types():
    places = collections.defaultdict(list)
    for file in sorted(pathlib.Path("Sources").rglob("*.swift")):
        if "Simulation" not in file.parts:
            for name in re.findall(TYPE, file.read_text()):
                places[name].append(str(file))
    return [f"{name} is declared in {' and '.join(files)}" for name, files in places.items() if len(files) > 1]


def job_importers() -> list[str]:
    """Compares the files that import JobTypes with their list. A re-export would hide further users."""
    listed = pathlib.Path("Tests/Lint/job-importers.txt")
    allowed = {line for line in listed.read_text().splitlines() if not line.startswith("#")}
    code = {file: file.read_text() for file in sorted(pathlib.Path("Sources").rglob("*.swift"))}
    found = {str(file) for file in code if file.parts[1] in BELOW_THE_JOB and "JobTypes" in re.findall(IMPORT, code[file])}
    return [
        *(f"{file} imports JobTypes, but {listed} does not allow that" for file in sorted(found - allowed)),
        *(f"{file} does not import JobTypes, so remove it from {listed}" for file in sorted(allowed - found)),
        *(f"{file} re-exports JobTypes" for file in code if re.search(r"@_exported.* import JobTypes", code[file])),
    ]


def main():
    targets = re.findall(TARGET, pathlib.Path("Package.swift").read_text())
    declared = {module: names(dependencies) for module, dependencies in targets}

    def rewritten(row):
        imports = set().union(*(declared.get(module, set()) for module in names(row[2])))
        cell = ", ".join(f"`{module}`" for module in sorted(imports, key=str.lower))
        return f"{row[1]} {cell} |" if cell else f"{row[1]} |"

    if os.environ.get("REWRITE"):
        for readme in READMES:
            readme.write_text(TABLE.sub(lambda table: ROW.sub(rewritten, table[0]), readme.read_text()))
    rows = [row for readme in READMES for table in TABLE.findall(readme.read_text()) for row in ROW.findall(table)]
    allowed = {module: names(imports) for _, modules, imports in rows for module in names(modules)}
    directories = {path.name: path for path in pathlib.Path("Sources").glob("*/*") if path.is_dir()}

    wrong = [
        f"{directories[module].parent}/README.md has no row for {module}"
        for module in sorted(set(declared) & set(directories) - set(allowed))
    ]
    wrong += repeated_types() + job_importers()
    folders = {module: directory.parent.name for module, directory in directories.items()}
    wrong += [
        f"{module} imports {other}, but the election and the platform must not depend on the job"
        for module, imports in allowed.items()
        for other in sorted(imports)
        if folders.get(module) in BELOW_THE_JOB and folders.get(other) == "Job" and other != "JobTypes"
    ]
    for module, imports in allowed.items():
        if module not in directories:
            wrong.append(f"a README has a row for {module}, which does not exist")
            continue
        code = "".join(file.read_text() for file in directories[module].rglob("*.swift"))
        for where, found in (
            ("Package.swift", declared.get(module, set())),
            ("the code", {name.replace("_", "-") for name in re.findall(IMPORT, code)} & set(allowed)),
        ):
            for other in sorted(found ^ imports):
                verb = "imports" if other in found else "does not import"
                wrong.append(f"{module} {verb} {other} in {where}, unlike in {directories[module].parent}/README.md")
    files = {path.name for top in ("Sources", "Tests") for path in pathlib.Path(top).rglob("*.swift")}
    for readme in [*READMES, pathlib.Path("ARCHITECTURE.md")]:
        for file in sorted(set(re.findall(r"([\w+]+\.swift)`", readme.read_text())) - files):
            wrong.append(f"{readme} names {file}, which does not exist")
    print("\n".join(wrong) or f"{len(allowed)} modules have the right imports")
    sys.exit(bool(wrong))


if __name__ == "__main__":
    main()
