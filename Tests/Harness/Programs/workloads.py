# SPDX-License-Identifier: Apache-2.0
"""The job of trial.py in the shapes that real programs give it."""

import ctypes
import multiprocessing
import os
import subprocess
import sys
import threading

import job


def with_a_helper(epoch, stop):
    def helper():
        while not stop.wait(job.TICK):
            job.note(epoch, "helps")

    threading.Thread(target=helper, daemon=True).start()
    job.work_in_a_thread(epoch, stop)


def send_reports(epoch):
    if job.take("step"):
        job.keep_noting(epoch, "steps", 2)
    job.keep_noting(epoch, "works", 1)


def fail_on_order(stop):
    while not stop.wait(job.TICK):
        if job.take("raise"):
            raise RuntimeError("the job has failed")


def in_a_pool(epoch, stop):
    # This is the default from Python 3.14 on.
    with multiprocessing.get_context("forkserver").Pool(1) as pool:
        while not stop.is_set():
            pool.apply(send_reports, [epoch])
        pool.apply(job.note, [epoch, "ended"])


def in_a_child(epoch, stop):
    environment = {**os.environ, "ELECTD_EPOCH": str(epoch)}
    with subprocess.Popen([sys.executable, "-B", job.__file__], env=environment) as child:
        stop.wait()
        child.terminate()


def with_a_native_call(epoch, stop):
    threading.Thread(target=ctypes.CDLL(None).pause).start()
    job.work_in_a_thread(epoch, stop)
