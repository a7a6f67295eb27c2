# SPDX-License-Identifier: Apache-2.0
"""Tests electd under a real systemd: installed, started, killed, disconnected, upgraded and removed."""

import pathlib
import sys

import address_cases
import cases
import comparison
import control_cases
import daemon_cases
import example_cases
import harm_cases
import host_cases
import install_cases
import job_cases
import key_cases
import leader_cases
import package_cases
import ready_cases
import recovery_cases
import restart_cases
import service_cases
import setup_cases
import state_cases
import tolerance_cases
import unit_cases
from fleet import fleet

# The machines are fresh for the first case; the last one leaves one of them without polkit.
CASES = [
    package_cases.installed_unconfigured,
    *daemon_cases.CASES,
    *leader_cases.CASES,
    *address_cases.CASES,
    *setup_cases.CASES,
    *recovery_cases.CASES,
    *install_cases.CASES,
    *ready_cases.CASES,
    *tolerance_cases.CASES,
    *state_cases.CASES,
    *service_cases.CASES,
    *host_cases.CASES,
    *key_cases.CASES,
    *example_cases.CASES,
    *job_cases.CASES,
    *control_cases.CASES,
    *unit_cases.CASES,
    *restart_cases.CASES,
    *harm_cases.CASES,
    *comparison.CASES,
    *package_cases.CASES,
]

if __name__ == "__main__":
    try:
        with fleet:
            sys.exit(cases.run(CASES))
    except cases.Skipped as reason:
        print(f"skip everything: {reason}")
        print(f"0 passed, 0 failed, {len(CASES)} skipped")
