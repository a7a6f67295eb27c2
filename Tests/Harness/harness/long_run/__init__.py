# SPDX-License-Identifier: Apache-2.0
"""The parts of Tests/Runs/long_run.py."""
