# SPDX-License-Identifier: Apache-2.0
"""Runs the tests with Prometheus, HAProxy, Chromium and PostgreSQL; see run.sh."""

import sys

import servers  # first, because it sets the path of the other modules
import balancing
import browsing
import cases
import checks
import fencing
import serving
import socket_clients
import table
import watching

if __name__ == "__main__":
    parts = [checks, serving, watching, balancing, browsing, socket_clients, table, fencing]
    sys.exit(cases.run([case for part in parts for case in part.CASES]))
