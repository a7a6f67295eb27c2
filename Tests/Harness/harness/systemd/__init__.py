# SPDX-License-Identifier: Apache-2.0
"""Machines with a real systemd, for Tests/Systemd and Tests/Operations."""
