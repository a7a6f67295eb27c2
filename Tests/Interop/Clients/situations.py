# SPDX-License-Identifier: Apache-2.0
"""The columns of the table. Each begins with a job that works on `trial.leader`, apart from the first."""

import contextlib
import shutil
import signal
import threading
import time

import electd
from trial import LEASE, expect


def no_daemon_yet(trial):
    for host in trial.cluster.hosts:
        trial.start_program(host)
    # A waiting program shows nothing, so there is no condition to wait for.
    time.sleep(3)
    for host in trial.cluster.hosts:
        host.start()


def daemon_first(trial):
    """The start of released programs, whose constructors fail without electd."""
    trial.cluster.start()
    for host in trial.cluster.hosts:
        trial.start_program(host)


def transfer(trial):
    trial.wait("a transfer", lambda: trial.leader.electctl("transfer")[0] == 0)
    trial.wait_for_job("works", above=trial.epoch)


def cut(trial):
    with trial.cut_off(trial.leader):
        trial.wait_for_job("works", above=trial.epoch)


def short_cut(trial):
    """The lease is renewed after the program was told to stop."""
    with trial.cut_off(trial.leader):
        trial.wait_for_job("stops")
    line = trial.wait_for_job("works")
    expect(line.epoch == trial.epoch or trial.row.exits_at_a_stop, f"the job continues as {line}")


def cut_and_transfer(trial):
    """A transfer must not overtake a job that is still stopping after an early notice."""
    with trial.cut_off(trial.leader):
        trial.wait_for_job("stops")
    transfer(trial)


def killed_daemon(trial):
    trial.leader.kill()
    trial.wait_for_job("works", above=trial.epoch)
    trial.leader.start()


def hung_daemon(trial):
    trial.leader.send(signal.SIGSTOP)
    trial.wait_for_job("works", above=trial.epoch)
    trial.leader.send(signal.SIGCONT)


def restarted_daemons(trial):
    """As in an upgrade. A standby that is told to stop exits, because it has no job."""
    known, epoch = len(trial.lines()), trial.epoch
    for host in [trial.leader, *trial.cluster.others(trial.leader)]:
        host.send(signal.SIGUSR1)
        host.ended()
        host.start()
        trial.settle()
    expect(trial.epoch == epoch, "the leadership has moved")
    has_stopped = any(line.state == "stops" for line in trial.lines()[known:])
    expect(not (has_stopped and trial.row.outlasts_a_restart), "the job was stopped")


def slow_restart_and_transfer(trial):
    """A transfer must not overtake a job that was told to stop while electd was away."""
    trial.leader.send(signal.SIGUSR1)
    trial.leader.ended()
    trial.wait_for_job("stops")
    trial.leader.start()
    move_on(trial)


def restart_in_a_transfer(trial):
    """The restart closes the connection of a program that is busy with stopping its job."""
    operator = threading.Thread(target=trial.leader.electctl, args=("transfer",))
    operator.start()
    trial.wait_for_job("stops")
    trial.leader.send(signal.SIGUSR1)
    trial.leader.ended()
    trial.leader.start()
    move_on(trial)
    operator.join()


def lost_page_and_transfer(trial):
    """A service manager removes the runtime directory after a crash, while the job is still stopping."""
    trial.leader.kill()
    shutil.rmtree(trial.leader.runtime)
    trial.leader.start()
    move_on(trial)


def move_on(trial):
    """Asks for a transfer as early as possible, unless the leadership has already left."""

    def has_moved():
        with contextlib.suppress(electd.Unreachable):
            role = electd.leader(socket=trial.leader.socket).role
            return role == "follower" or (role == "leader" and trial.leader.electctl("transfer")[0] == 0)

    trial.wait("a transfer", has_moved)
    trial.wait_for_job("works", above=trial.epoch)


def killed_program(trial):
    trial.kill_program(trial.leader)
    trial.wait_for_job("works", above=trial.epoch)


def interrupted_program(trial):
    """An exception ends the hold, but Python keeps running as long as the thread of the job does."""
    trial.interrupt_program(trial.leader)
    trial.wait_for_job("works", above=trial.epoch)


# For an election and the start of a job on a busy machine. It is well below the lease, so that a planned move
# cannot pass by waiting for an expiry.
SLACK = 4

# Each situation with the longest time for which the job may run nowhere. The restart comes early, so that the other
# columns also show that the client has claimed the leadership again, and has stated again that it is ready.
ALL = {
    "no daemon yet": (no_daemon_yet, SLACK),
    "transfer": (transfer, SLACK),
    "restart": (restarted_daemons, SLACK),
    # After a restart, a hand-over also waits for the time that KeepHold had allowed before it.
    "transfer after it": (transfer, LEASE / 2 + SLACK),
    "cut": (cut, LEASE / 2 + SLACK),
    "short cut": (short_cut, SLACK),
    "cut, transfer": (cut_and_transfer, SLACK),
    "restart in transfer": (restart_in_a_transfer, LEASE / 2 + SLACK),
    "slow restart, transfer": (slow_restart_and_transfer, LEASE / 2 + SLACK),
    "hung daemon": (hung_daemon, LEASE / 2 + SLACK),
    "killed daemon": (killed_daemon, LEASE + SLACK),
    "lost page, transfer": (lost_page_and_transfer, LEASE + SLACK),
    "killed program": (killed_program, SLACK),
}
INTERRUPTED = {"no daemon yet": ALL["no daemon yet"], "interrupted program": (interrupted_program, SLACK)}
RELEASED = {"daemon first": (daemon_first, SLACK), "transfer": ALL["transfer"]}
