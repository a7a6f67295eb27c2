# SPDX-License-Identifier: Apache-2.0
"""Checkers that judge what was observed during random faults."""
