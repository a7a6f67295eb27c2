# SPDX-License-Identifier: Apache-2.0
"""Where the sources and the programs under test are."""

import os
import pathlib

ROOT = pathlib.Path(__file__).resolve().parents[3]
PROGRAMS = os.environ.get("ELECTD_PROGRAMS", str(ROOT / ".build/debug"))
# The small programs that cases run as users of electd.
TEST_PROGRAMS = ROOT / "Tests/Harness/Programs"
