# SPDX-License-Identifier: Apache-2.0
"""Three members of Debian's etcd on loopback, for the measurements that compare electd with it."""

import contextlib
import pathlib
import subprocess
from collections.abc import Iterator

from harness.waiting import eventually


@contextlib.contextmanager
def etcd(directory: pathlib.Path) -> Iterator[list[list[str]]]:
    """Yields, for each member, the first words of an etcdctl command that asks it."""
    urls = {f"n{number}": f"http://127.77.1.{number}" for number in (1, 2, 3)}
    members = ",".join(f"{name}={url}:23800" for name, url in urls.items())
    with contextlib.ExitStack() as stack:
        for name, url in urls.items():
            words = ["etcd", f"--name={name}", f"--data-dir={directory}/etcd-{name}", f"--initial-cluster={members}"]
            words += [f"--{option}-peer-urls={url}:23800" for option in ("listen", "initial-advertise")]
            words += [f"--{option}-client-urls={url}:23790" for option in ("listen", "advertise")]
            stack.callback(stack.enter_context(subprocess.Popen(words, stderr=subprocess.DEVNULL)).kill)
        callers = [["etcdctl", f"--endpoints={url}:23790"] for url in urls.values()]
        for words in callers:
            eventually("etcd works", lambda words=words: not subprocess.call([*words, "lock", "test", "--", "true"]))
        yield callers
