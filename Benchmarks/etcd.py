# SPDX-License-Identifier: Apache-2.0
"""Three members of Debian's etcd on loopback, for the measurements that compare electd with it."""

import contextlib
import pathlib
import subprocess
import threading
import time
from collections.abc import Iterable, Iterator

from harness.waiting import eventually


class Member:
    """One running member."""

    def __init__(self, url: str, log: Iterable[str]) -> None:
        # The first words of a command that asks this member.
        self.etcdctl = ["etcdctl", f"--endpoints={url}"]
        self._lines: list[tuple[float, str]] = []
        threading.Thread(target=self._read, args=[log], daemon=True).start()

    def _read(self, log: Iterable[str]) -> None:
        with contextlib.suppress(ValueError):  # the log is closed when the member ends
            for line in log:
                self._lines.append((time.perf_counter(), line))

    def logged_at(self, text: str, after: float) -> float:
        """When the next line with this text has arrived. The times in etcd's own log are too coarse."""
        return eventually(
            f"etcd logs '{text}'", lambda: next((at for at, line in self._lines if at > after and text in line), None)
        )


@contextlib.contextmanager
def etcd(directory: pathlib.Path) -> Iterator[list[Member]]:
    urls = {f"n{number}": f"http://127.77.1.{number}" for number in (1, 2, 3)}
    founders = ",".join(f"{name}={url}:23800" for name, url in urls.items())
    members = []
    with contextlib.ExitStack() as stack:
        for name, url in urls.items():
            words = ["etcd", f"--name={name}", f"--data-dir={directory}/etcd-{name}", f"--initial-cluster={founders}"]
            words += [f"--{option}-peer-urls={url}:23800" for option in ("listen", "initial-advertise")]
            words += [f"--{option}-client-urls={url}:23790" for option in ("listen", "advertise")]
            process = stack.enter_context(subprocess.Popen(words, stderr=subprocess.PIPE, text=True))
            stack.callback(process.kill)
            members.append(Member(f"{url}:23790", process.stderr or ()))
        for member in members:
            words = [*member.etcdctl, "lock", "test", "--", "true"]
            eventually("etcd works", lambda words=words: not subprocess.call(words))
        yield members
