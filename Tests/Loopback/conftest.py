# SPDX-License-Identifier: Apache-2.0
"""Settings for all cases on loopback."""

import hosts
import pytest


@pytest.fixture(autouse=True)
def slow_polling(monkeypatch):
    """These suites run side by side, so a case that waits must leave the processor to the daemons."""
    monkeypatch.setattr(hosts, "LONGEST_POLL_INTERVAL", 0.1)
