# SPDX-License-Identifier: Apache-2.0
"""Settings for all cases on loopback."""

import pytest

from harness import waiting


@pytest.fixture(autouse=True)
def slow_polling(monkeypatch):
    """These suites run side by side, so a case that waits must leave the processor to the daemons."""
    monkeypatch.setattr(waiting, "LONGEST_POLL_INTERVAL", 0.1)
