// SPDX-License-Identifier: Apache-2.0

// The reader of reading.py in Swift.

import Dispatch
import ElectClient
import Glibc

func describe(_ member: ClusterView.Member) -> String {
    "\(member.name),\(member.host),\(member.labels["port"] ?? ""),\(member.isUp),\(member.isLocal)"
}

func show(_ view: ClusterView) {
    let leader = view.leader.map(describe) ?? "unknown"
    let words = ["\(view.epoch)", leader] + view.members.map(describe)
    let line = words.joined(separator: " ") + "\n"
    write(STDOUT_FILENO, line, line.utf8.count)
}

let call = Task.detached {
    if CommandLine.arguments.contains("once") { return show(try await Electd.view()) }
    for try await view in Electd.follow() { show(view) }
}
signal(SIGTERM, SIG_IGN)
let termination = DispatchSource.makeSignalSource(signal: SIGTERM, queue: .main)
termination.setEventHandler { call.cancel() }
termination.activate()
try await call.value
