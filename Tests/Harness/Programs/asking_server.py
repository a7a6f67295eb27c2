# SPDX-License-Identifier: Apache-2.0
"""A server of the long run, which asks for the leader at each request. `harness.long_run.answers` judges its log.

    answer BEGAN ENDED EPOCH LEADER    the first and the last of equal answers, and one in each second; `-` is unknown
    withdrawn TEXT                     an answer that the lease page contradicts

A call may return whatever was true at some moment between its beginning and its end, however long it was delayed.
"""

import struct
import time
from typing import NamedTuple

import electd

INTERVAL = 0.05
FOLLOWER = 1
LEADER = 2
# See Packaging/dev/lease.h. The library's own reader must not be its judge.
LAYOUT = struct.Struct("<8x2I16xQ8xQ8x64s")


class Answer(NamedTuple):
    began: int
    ended: int
    epoch: int
    leader: str


def ask():
    began = electd.now()
    try:
        view = electd.get_view(timeout=0.2, wait=1)
    except electd.Error:
        return Answer(began, electd.now(), 0, "-")
    return Answer(began, electd.now(), view.epoch, view.leader.name if view.leader else "-")


def read_page():
    try:
        with open("/run/electd/lease", "rb", buffering=0) as file:
            return file.read(LAYOUT.size)
    except FileNotFoundError:
        return None


def check(answer, page):
    """Compares an answer with a page that has not changed during the call."""
    sequence, role, epoch, valid_until, name = LAYOUT.unpack(page)
    if answer.leader == "-" or sequence & 1:
        return
    leader = name.rstrip(b"\0").decode()
    is_valid = role in (FOLLOWER, LEADER) and answer.began < valid_until
    if not is_valid or (epoch, leader) != (answer.epoch, answer.leader):
        print(f"withdrawn {answer}, while the page had {role=}, {epoch=}, {leader=}, {valid_until=}", flush=True)


def serve():
    previous = None
    logged = None
    while True:
        page = read_page()
        answer = ask()
        if page and page == read_page():
            check(answer, page)
        has_changed = not previous or (answer.epoch, answer.leader) != (previous.epoch, previous.leader)
        if has_changed and previous != logged:
            print("answer", *previous)
        if has_changed or answer.began - logged.began >= 10**9:
            print("answer", *answer, flush=True)
            logged = answer
        previous = answer
        time.sleep(INTERVAL)


serve()
