# SPDX-License-Identifier: Apache-2.0
"""The probe of lead_probes.py in Python."""

import os

import electd


def work(epoch, stop):
    os.write(1, b"working under epoch %d\n" % epoch)
    stop.wait()
    if "PROBE_WAITS" in os.environ:
        os.write(1, b"stopping\n")
        input()
    os.write(1, b"stopped\n")


def report(epoch):
    os.write(1, b"overrun %d\n" % epoch)


program = "app-Python" + os.environ.get("PROBE_SUFFIX", "")
electd.lead(work, program=program, on_overrun=report if "PROBE_CALLBACK" in os.environ else None)
