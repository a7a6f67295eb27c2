# SPDX-License-Identifier: Apache-2.0
"""The `Service` of ElectClient's guide under the real swift-service-lifecycle, in a package outside the checkout.

The package depends on the last commit by the guide's manifest. Its build takes minutes, so run it with:

    Tests/Interop/Clients/run.sh -m long -k swift_service
"""

import contextlib
import os
import subprocess

import pytest

from harness import pages
from harness.hosts import LONG_LEASE, Cluster
from harness.paths import ROOT
from harness.waiting import PATIENCE, eventually

LIFECYCLE = """
package.dependencies += [.package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.13.0")]
package.dependencies += [.package(url: "https://github.com/apple/swift-log", from: "1.6.0")]
package.targets[0].dependencies += [.product(name: "ServiceLifecycle", package: "swift-service-lifecycle")]
package.targets[0].dependencies += [.product(name: "Logging", package: "swift-log")]
"""

MAIN = r"""
import Foundation

struct DatabaseError: Error {}

func log(_ event: String) {
    FileHandle.standardOutput.write(Data("\(event) \(CommandLine.arguments[1])\n".utf8))
}

let logger = Logger(label: "app")
let service = LeaderService(logger: logger) { _ in
    log("start")
    defer { log("end") }
    while !Task.isCancelled {
        if FileManager.default.fileExists(atPath: "fail") { throw DatabaseError() }
        try? await Task.sleep(for: .milliseconds(50))
    }
    // A slow clean-up, which the next leader must not overtake.
    try await Task { try await Task.sleep(for: .seconds(1)) }.value
}
try await ServiceGroup(services: [service], gracefulShutdownSignals: [.sigterm], logger: logger).run()
"""


@pytest.fixture
def server(tmp_path):
    repository = tmp_path / "electd.git"
    subprocess.run(["git", "clone", "--quiet", "--bare", "--depth=1", ROOT.as_uri(), repository], check=True)
    subprocess.run(["git", "-C", repository, "update-ref", "refs/heads/main", "HEAD"], check=True)
    package = tmp_path / "server"
    (package / "Sources").mkdir(parents=True)
    manifest = pages.example("ElectClient.md", "// swift-tools-version")
    manifest = manifest.replace("https://example.org/electd.git", repository.as_uri())
    (package / "Package.swift").write_text(manifest + LIFECYCLE)
    service = pages.example("ElectClient.md", "import ElectClient\nimport Logging")
    (package / "Sources/main.swift").write_text(service + MAIN)
    products = package / ".build/debug"
    subprocess.run([ROOT / "Packaging/build.sh", products, "--quiet", "--product", "app"], cwd=package, check=True)
    return products / "app"


@pytest.mark.case
@pytest.mark.long
@pytest.mark.example("ElectClient.md", "// swift-tools-version", "import ElectClient\nimport Logging")
def service_follows_the_leader(server):
    """the work moves without an overlap after a transfer, a graceful shutdown and an error, which ends no server"""
    settings = f"{LONG_LEASE}\n[Ready]\nProgram=app"
    with Cluster(os.environ["ELECTD_PROGRAMS"], election=settings) as cluster, contextlib.ExitStack() as stack:
        log = cluster.directory / "work.log"
        output = stack.enter_context(log.open("a"))
        servers = {}
        expected = []

        def start(host):
            variables = {**os.environ, "ELECTD_SOCKET": str(host.socket)}
            servers[host] = subprocess.Popen([server, host.name], env=variables, cwd=host.directory, stdout=output)
            stack.enter_context(servers[host])
            stack.callback(servers[host].kill)

        def expect_events(*events):
            expected.extend(events)
            eventually(f"the events {events}", lambda: log.read_text().count("\n") >= len(expected))
            assert log.read_text().splitlines() == expected

        first = cluster.start()
        second, third = cluster.others(first)
        start(first)
        expect_events(f"start {first.name}")

        start(second)
        eventually("a transfer", lambda: first.electctl("transfer", "--to", second.name)[0] == 0)
        expect_events(f"end {first.name}", f"start {second.name}")

        servers[second].terminate()
        assert servers[second].wait(PATIENCE) == 0
        expect_events(f"end {second.name}", f"start {first.name}")

        start(third)
        (first.directory / "fail").touch()
        expect_events(f"end {first.name}", f"start {third.name}")

        (first.directory / "fail").unlink()
        servers[third].terminate()
        expect_events(f"end {third.name}", f"start {first.name}")
