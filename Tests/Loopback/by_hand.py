# SPDX-License-Identifier: Apache-2.0
"""Daemons that a person sets up and starts by hand, without root or systemd."""

import contextlib
import datetime
import json
import os
import re
import shlex
import signal
import subprocess
import tempfile

import pytest

from harness import options, pages
from harness.electctl import alone, configure, does, on_terminal
from harness.hosts import LONG_LEASE, Cluster, free_ports, loopback
from harness.paths import PROGRAMS, ROOT
from harness.setting_up import new_hosts, run, start
from harness.waiting import PATIENCE, eventually


@pytest.mark.case
@pytest.mark.example("electd.8", "configure() ")
def three_daemons_in_a_directory():
    """the lines of electd(8) make three voters, and the same steps add a fourth host as an observer"""
    script = pages.example("electd.8", "configure() ")
    script += "".join(script.splitlines(keepends=True)[-3:]).replace("1 2 3", "3").replace("3", "4")
    # Other tests run at the same time, so each host takes a reserved port.
    script = script.replace("740$1", "$((port$1))")
    variables = {f"port{number}": str(port) for number, port in enumerate(free_ports(4), 1)}
    variables["PATH"] = f"{PROGRAMS}:{os.environ['PATH']}"
    with tempfile.TemporaryDirectory(dir="/var/tmp") as directory:

        def roles():
            words = [f"{PROGRAMS}/electctl", "members", "--json", "--config", f"{directory}/db4/conf"]
            return sorted(member["role"] for member in json.loads(subprocess.check_output(words))["members"])

        words = ["sh", "-ec", script]
        with subprocess.Popen(
            words, cwd=directory, env=variables, stdout=subprocess.PIPE, start_new_session=True
        ) as sh:
            try:
                assert sh.wait(3 * PATIENCE) == 0
                eventually("three vote", lambda: roles() == ["observer", "voter", "voter", "voter"])
            finally:
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(sh.pid, signal.SIGKILL)
            assert sh.stdout.read() == b"db1\ndb1\n"


@pytest.mark.case
@pytest.mark.slow
def init_with_another_port():
    """init, status and doctor name the missing Listen= first, and the cluster forms with the line that they advise"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        for host, port in zip(cluster.hosts, free_ports(3), strict=True):
            configure(host, host.endpoint, f"127.0.0.1:{port}")
            cause = f"the other hosts look for this one at {host.endpoint}, but electd listens on 127.0.0.1:{port}"
            code, said = host.init(cluster.members)
            assert code == 0 and f"warning: {cause}" in said, said
            line = re.search(r"'(Listen=.*?)'", said)[1]
            if host is cluster.hosts[0]:
                start(host)
                for command, status in (("status", 4), ("doctor", 1)):
                    said = does(host, command, status=status)
                    assert cause in said.splitlines()[0] and line in said, said
                host.kill()
            configure(host, "[Node]\n", f"[Node]\n{line}\n")
            assert "warning" not in host.init(cluster.members)[1]
        cluster.start()


@pytest.mark.case
@pytest.mark.slow
def create_and_join_with_another_port():
    """both warn on standard error if --address is not among the addresses of Listen=, and still succeed"""
    with new_hosts() as (first, second, third):
        created = run(first, "create prod --address 127.0.0.1:7401")
        assert "add 'Listen=127.0.0.1:7401'" in created.stderr and len(created.stdout.split()) == 1, created
        assert "add 'Listen=127.0.0.2:7377'" in run(second, "join --address 127.0.0.2", created.stdout).stderr
        assert "warning" not in run(third, f"join --address {third.endpoint}", created.stdout).stderr


@pytest.mark.case
def configuration_selects_the_daemon():
    """--config wins over $ELECTD_SOCKET in any position, survives a mistake in the file, and is not a child's option"""
    with alone(election=LONG_LEASE) as host:
        file = str(host.configuration)

        def says(*words, status=0):
            return does(host, *words, ask=False, inside=["env", f"ELECTD_SOCKET={host.directory}/none"], status=status)

        assert says("leader", "--config", file) == says(f"--config={file}", "wait-leader") == "n1"
        says("set", "--config", file, "n1", "priority=7")
        assert host.status()["members"][0]["priority"] == 7
        assert says("run", "--config", file, "echo", "--config", "x") == "--config x"
        assert f"{host.directory.parent}/cluster.key exists" in says("key", "generate", "--config", file, status=5)
        assert "either" in says("status", "--config", file, "--socket", str(host.socket), status=2)
        assert "either" in says("status", "--config", status=2)
        configure(host, "[Node]", "[Node]\nTypo=1")
        assert says("leader", "--config", file) == "n1"


@pytest.mark.case
@pytest.mark.slow
def every_command_takes_a_configuration(tmp_path):
    """each command that is about a host reads the file of --config, and so reports a mistake in it"""
    file = tmp_path / "conf"
    file.write_text("mistake\n")
    operands = {"create": ["a"], "init": ["--member", "a=127.0.0.1"], "recover": ["--follow"]}
    # join reads its token first, and the other cases give it --config.
    left_out = {"", "key", "sandbox", "completion", "recover inspect", "join"}
    for name in options.commands(f"{PROGRAMS}/electctl").keys() - left_out:
        words = [f"{PROGRAMS}/electctl", *name.split(), "--config", file, *operands.get(name, [])]
        done = subprocess.run(words, capture_output=True, text=True, env={"ELECTD_SOCKET": f"{tmp_path}/none"})
        assert f"{file}:1" in done.stdout + done.stderr, done


@pytest.mark.case
def doctor_finds_dropped_backslashes():
    """the doctor names each line in which quotes drop a backslash before a letter, and no other line"""
    dropped = [r"""Command="printf 'a\tb' ; true" """, "[Node]", r'Label=a="C:\temp"']
    kept = [r'Label=b="C:\\temp"', r'Label=c="\""', "[Ready]", r"Command=printf 'a\n'", r'Command="printf" "a\n"']
    with Cluster(PROGRAMS) as cluster:
        host = cluster.hosts[0]
        configure(host, "[Cluster]", "\n".join(["[Ready]", *dropped, *kept, "[Cluster]"]))
        said = does(host, "doctor", "--config", str(host.configuration), status=69)
        assert re.findall(r"remark: \S+:(\d+): inside quotes", said) == ["2", "4"], said


@pytest.mark.case
@pytest.mark.slow
def init_with_another_address():
    """Address= is published although the list is right, so init warns about it, and later the doctor names the line"""
    with Cluster(PROGRAMS, election=LONG_LEASE) as cluster:
        host, other, _ = cluster.hosts
        host.prepare(cluster.members[:1])
        configure(host, "[Node]\n", f"[Node]\nAddress={other.endpoint}\n")
        assert f"add 'Listen={other.endpoint}'" in host.init(cluster.members[:1])[1]
        host.start()
        does(host, "wait-leader")
        assert f"add 'Listen={other.endpoint}'" in does(host, "doctor", status=1)


@pytest.mark.case
def log_has_times():
    """each line in a file or on a terminal begins with the time, but a pipe's reader adds its own"""
    began = datetime.datetime.now(datetime.timezone.utc)
    with alone(election=LONG_LEASE) as host:
        stamps = [line.split(" electd: ")[0] for line in host.journal.splitlines()]
        times = [datetime.datetime.strptime(stamp, "%Y-%m-%dT%H:%M:%S.%f%z") for stamp in stamps]
        assert began <= min(times) <= max(times) <= datetime.datetime.now(datetime.timezone.utc)
        line = f"{PROGRAMS}/electd --config {host.directory}/none"
        assert re.match(r"\S+\.\d{3}Z electd: ", subprocess.getoutput(f"{shlex.join(on_terminal(line))} </dev/null"))
        assert subprocess.getoutput(line).startswith("electd: ")


@pytest.mark.case
def only_the_journal_gets_priorities():
    """a terminal that was started from a systemd session has $JOURNAL_STREAM too, but it names another stream"""
    with Cluster(PROGRAMS, loopback(1), election=LONG_LEASE) as cluster:
        (host,) = cluster.hosts
        host.inside = ["sh", "-c", 'JOURNAL_STREAM=$(stat -Lc %d:%i /proc/$$/fd/2) exec "$@"', "sh"]
        cluster.start()
        host.logs("<6>started: ")
        host.logs("<5>leader elected: n1 (this host), ")
        host.kill()
        host.inside = ["env", "JOURNAL_STREAM=1:1"]
        host.start()
        host.logs("electd: started: ")


@pytest.mark.case
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGKILL])
def no_advice_to_run_systemctl(number):
    """systemctl and journalctl know nothing of such a daemon, so no advice names them once it has ended"""
    with alone(election=LONG_LEASE) as host:
        host.send(number)
        host.ended()
        for line in ("status", "leader", "doctor", "doctor --json"):
            said = does(host, *line.split(), "--config", str(host.configuration), ask=False, status=69)
            assert "electd is not running" in said and not re.search("systemctl|journalctl", said), said
        assert "systemctl" not in (host.runtime / "status.json").read_text()


@pytest.mark.case
def all_advice_has_a_form_without_systemd():
    """each command for electd's own service has a substitute for other daemons, and brings its own verb"""
    table = (ROOT / "Sources/API/ElectTypes/Host/ShellCommand.swift").read_text()
    known = set(re.findall(r'"(.*?)"', "".join(re.findall(r'case (".*?"):', table))))
    service = r'((?:systemctl (?!edit)\w+|journalctl -u) electd)"'
    used = set()
    for file in (ROOT / "Sources").rglob("*.swift"):
        text = re.sub(r'"\s+\+ "|\\\n *', "", file.read_text())
        used.update(re.findall(rf'\((?:command|run): "{service}', text))
        assert not re.findall(rf'run \\\(command: "{service}', text), file
    assert used and used <= known, used - known
