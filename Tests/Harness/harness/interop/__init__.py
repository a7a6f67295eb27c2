# SPDX-License-Identifier: Apache-2.0
"""Servers of other projects, for Tests/Interop."""
