# SPDX-License-Identifier: Apache-2.0
"""Keeps the cases of `make test` cheap. They run side by side on debug programs, where each poll is expensive."""

from harness import waiting

waiting.backs_off = True
