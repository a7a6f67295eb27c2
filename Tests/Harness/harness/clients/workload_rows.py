# SPDX-License-Identifier: Apache-2.0
"""The rows for work that is more than a plain loop. The servers and schedulers are those of the READMEs."""

import os
import re
import signal

from harness.clients import installing, situations
from harness.clients.client_rows import GO_MAIN, LEAD_EXAMPLE, PYTHON, PYTHON_WORK, ending, node_main, python, with_work
from harness.paths import TEST_PROGRAMS

GO_JOBS = [TEST_PROGRAMS / "job.go", TEST_PROGRAMS / "workloads.go"]
NODE_JOBS = TEST_PROGRAMS / "workloads.mjs"
GO_SERVER = installing.example("Go", "Leading")
GO_CRON = installing.example("Go", "cron.New")
NODE_SERVER = installing.example("Node", "leading")
NODE_TIMER = installing.example("Node", "clearInterval")
NODE_CHILD = installing.example("Node", "spawn(")
IN_THE_BACKGROUND = """
import electd, signal, workloads
with electd.leading(workloads.with_a_helper, program="app"):
    signal.pause()
"""


def python_script(work):
    """README's script with this work. It is a file, because a process pool imports it again."""

    def build(path):
        script = path.with_suffix(".py")
        script.write_text(with_work(LEAD_EXAMPLE, PYTHON_WORK, work))
        return ["env", f"PYTHONPATH={installing.python_package()}:{TEST_PROGRAMS}", PYTHON, "-B", script]

    return build


def python_workload(name):
    return python_script(f"from workloads import {name} as work\n")


def python_scheduler():
    example = installing.example("Python", "BackgroundScheduler").replace("seconds=60", "seconds=0.2")
    return python_script(f"from workloads import send_reports\n{example}")


def go_with(path, text, *imports):
    source = path.with_suffix(".go")
    lines = "".join(f'import "{name}"\n' for name in ("context", "electd", "log", "os/signal", "syscall", *imports))
    source.write_text(f"package main\n{lines}{text}")
    return installing.go_program(path, source, *GO_JOBS)


def go_server(path):
    example = GO_SERVER.replace('"tcp", ":8080"', '"unix", "http"')
    return go_with(path, f"var work = WithAHelper\n{example}", "net", "net/http")


def go_scheduler(path):
    main = re.search(r"(?s)func main.*", GO_MAIN)[0]
    example = GO_CRON.replace("time.Minute", "time.Second")
    return go_with(path, f"var sendReports = SendReports\n{example}{main}", "time", installing.GO_SCHEDULER)


def node_with(path, text):
    source = path.with_suffix(".mjs")
    source.write_text(text)
    return installing.node_program(path, source)


def node_server(path):
    example = NODE_SERVER.replace("8080", '"http"')
    return node_with(path, f'import {{ withAHelper as work }} from "{NODE_JOBS}";\n{example}')


def node_scheduler(path):
    example = NODE_TIMER.replace("60_000", "200")
    imports = f'import {{ lead }} from "electd";\nimport {{ sendReports }} from "{NODE_JOBS}";\n'
    return node_with(path, f'{imports}{example}await lead("app", work);')


def node_child(path):
    """The published work, with the job as the command that it runs."""
    command = node_with(path, node_main(NODE_CHILD))
    child = path / "send-reports"
    child.write_text(f'#!/bin/sh\nELECTD_EPOCH=$1 exec {PYTHON} -B "{TEST_PROGRAMS}/job.py"\n')
    child.chmod(0o755)
    return ["env", f"PATH={path}:{os.environ['PATH']}", *command]


def node_native_call(path):
    return node_with(path, node_main(f'import {{ withANativeCall as work }} from "{NODE_JOBS}";'))


def columns(*names):
    known = {**situations.ENDINGS, **situations.RELEASED, **situations.BACKGROUND}
    return {name: known[name] for name in ("daemon first", *names)}


SERVER = columns("fails everywhere", "returns", "SIGTERM")
SCHEDULER = columns("transfer")
CHILDREN = columns("transfer", "SIGTERM")
BLOCKED = columns("ignores a transfer")
ROWS = [
    ending("Python-helper", lambda _: python(IN_THE_BACKGROUND), columns("fails everywhere")),
    ending("Go-helper", go_server, SERVER, is_server=True),
    ending("Node-helper", node_server, SERVER, is_server=True),
    ending("Python-scheduler", python_scheduler(), SCHEDULER),
    ending("Go-scheduler", go_scheduler, SCHEDULER),
    ending("Node-scheduler", node_scheduler, SCHEDULER),
    ending("Python-pool", python_workload("in_a_pool"), CHILDREN),
    ending("Python-child", python_workload("in_a_child"), CHILDREN),
    ending("Node-child", node_child, CHILDREN),
    ending("Python-native", python_workload("with_a_native_call"), BLOCKED),
    ending("Node-native", node_native_call, BLOCKED, overrun_statuses=(-signal.SIGKILL,)),
]
