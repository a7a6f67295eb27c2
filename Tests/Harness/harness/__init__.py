# SPDX-License-Identifier: Apache-2.0
"""What the Python cases, the long runs and the benchmarks share. Tests/Harness/README.md lists the modules."""
