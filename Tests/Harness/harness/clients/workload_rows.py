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
GO_CRON = installing.example("Go", "cron.New").replace("time.Minute", "time.Second")
NODE_SERVER = installing.example("Node", "leading")
NODE_TIMER = installing.example("Node", "clearInterval").replace("60_000", "200")
NODE_CHILD = installing.example("Node", "spawn(")
PYTHON_SCHEDULER = installing.example("Python", "BackgroundScheduler").replace("seconds=60", "seconds=0.2")
IN_THE_BACKGROUND = """
import electd, signal
with electd.leading(work, program="app"):
    signal.pause()
"""


def with_a_failure(example, wait, statement):
    """Inserts a statement that can fail, just before the line that begins with `wait`."""
    text, count = re.subn(rf"(?m)^(\s+)(?={re.escape(wait)})", rf"\1{statement}\n\1", example)
    assert count == 1, f"the listing has no line {wait}"
    return text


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
    return python_script(f"from workloads import send_reports\n{PYTHON_SCHEDULER}")


def python_helper(_):
    return python("from workloads import with_a_helper as work", IN_THE_BACKGROUND)


def failing_python_scheduler(_):
    work = with_a_failure(PYTHON_SCHEDULER, "stop.wait()", "fail_on_order(stop)")
    return python("from workloads import fail_on_order, send_reports", work, IN_THE_BACKGROUND)


def go_with(path, text, *imports):
    source = path.with_suffix(".go")
    lines = "".join(f'import "{name}"\n' for name in ("context", "electd", "log", "os/signal", "syscall", *imports))
    source.write_text(f"package main\n{lines}{text}")
    return installing.go_program(path, source, *GO_JOBS)


def go_server(path, work="var work = WithAHelper", imports=()):
    example = GO_SERVER.replace('"tcp", ":8080"', '"unix", "http"')
    return go_with(path, f"{work}\n{example}", "net", "net/http", *imports)


def go_scheduler(path):
    main = re.search(r"(?s)func main.*", GO_MAIN)[0]
    return go_with(path, f"var sendReports = SendReports\n{GO_CRON}{main}", "time", installing.GO_SCHEDULER)


def failing_go_scheduler(path):
    work = with_a_failure(GO_CRON, "<-ctx.Done()", "if err := FailOnOrder(ctx); err != nil { return err }")
    return go_server(path, f"var sendReports = SendReports\n{work}", ["time", installing.GO_SCHEDULER])


def node_with(path, text):
    source = path.with_suffix(".mjs")
    source.write_text(text)
    return installing.node_program(path, source)


def node_server(path, work=f'import {{ withAHelper as work }} from "{NODE_JOBS}";'):
    example = NODE_SERVER.replace("8080", '"http"')
    return node_with(path, f"{work}\n{example}")


def failing_node_server(path, example, wait):
    work = with_a_failure(example, wait, "await failOnOrder(signal);")
    return node_server(path, f'import {{ failOnOrder, sendReports }} from "{NODE_JOBS}";\n{work}')


def node_scheduler(path):
    imports = f'import {{ lead }} from "electd";\nimport {{ sendReports }} from "{NODE_JOBS}";\n'
    return node_with(path, f'{imports}{NODE_TIMER}await lead("app", work);')


def failing_node_scheduler(path):
    return failing_node_server(path, NODE_TIMER, "if (!signal.aborted) await")


def with_send_reports(path, command, script="exec {job}"):
    """Provides the job as the command that the published work runs."""
    child = path / "send-reports"
    job = f'{PYTHON} -B "{TEST_PROGRAMS}/job.py"'
    child.write_text(f"#!/bin/sh\nexport ELECTD_EPOCH=$1\n{script.format(job=job)}\n")
    child.chmod(0o755)
    return ["env", f"PATH={path}:{os.environ['PATH']}", *command]


def node_child(path):
    return with_send_reports(path, node_with(path, node_main(NODE_CHILD)))


def node_grandchild(path):
    """The script ends at SIGTERM, while the job that it has started is still stopping."""
    return with_send_reports(path, node_with(path, node_main(NODE_CHILD)), "trap 'kill $!' TERM; {job} & wait")


def failing_node_child(path):
    return with_send_reports(path, failing_node_server(path, NODE_CHILD, "const status = await"))


def node_native_call(path):
    return node_with(path, node_main(f'import {{ withANativeCall as work }} from "{NODE_JOBS}";'))


def columns(*names):
    known = {**situations.ENDINGS, **situations.RELEASED, **situations.BACKGROUND, **situations.CLEAN_UP}
    return {name: known[name] for name in ("daemon first", *names)}


SERVER = columns("fails everywhere", "returns", "SIGTERM")
SCHEDULER = columns("transfer")
FAILING = columns("fails in a step")
CHILDREN = columns("transfer", "SIGTERM")
BLOCKED = columns("ignores a transfer")
ROWS = [
    ending("Python-helper", python_helper, columns("fails everywhere")),
    ending("Go-helper", go_server, SERVER, is_server=True),
    ending("Node-helper", node_server, SERVER, is_server=True),
    ending("Python-scheduler", python_scheduler(), SCHEDULER),
    ending("Go-scheduler", go_scheduler, SCHEDULER),
    ending("Node-scheduler", node_scheduler, SCHEDULER),
    ending("Python-pool", python_workload("in_a_pool"), CHILDREN),
    ending("Python-child", python_workload("in_a_child"), CHILDREN),
    ending("Node-child", node_child, CHILDREN),
    ending("Node-grandchild", node_grandchild, columns("transfer")),
    ending("Python-scheduler-fails", failing_python_scheduler, FAILING),
    ending("Go-scheduler-fails", failing_go_scheduler, FAILING, is_server=True),
    ending("Node-scheduler-fails", failing_node_scheduler, FAILING, is_server=True),
    ending("Node-child-fails", failing_node_child, FAILING, is_server=True),
    ending("Python-native", python_workload("with_a_native_call"), BLOCKED),
    ending("Node-native", node_native_call, BLOCKED, overrun_statuses=(-signal.SIGKILL,)),
]
