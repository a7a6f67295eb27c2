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

func query() async -> ClusterView {
    (try? await Electd.view(timeout: .milliseconds(200))) ?? ClusterView()
}

func answerEachLine() async {
    while readLine() != nil { show(await query()) }
}

func poll() async {
    var shown: ClusterView?
    while !Task.isCancelled {
        let view = await query()
        if view != shown { show(view) }
        shown = view
        try? await Task.sleep(for: .milliseconds(50))
    }
}

func wait(for host: String) async {
    do { print(try await Electd.leader(matching: WaitLeader(.host(host))).role) } catch {
        print(type(of: error))
    }
}

let call = Task.detached {
    if CommandLine.arguments.contains("once") { return show(try await Electd.view()) }
    if CommandLine.arguments.contains("asked") { return await answerEachLine() }
    if CommandLine.arguments.contains("poll") { return await poll() }
    if CommandLine.arguments.contains("wait") { return await wait(for: CommandLine.arguments[2]) }
    for try await view in Electd.follow() { show(view) }
}
signal(SIGTERM, SIG_IGN)
let termination = DispatchSource.makeSignalSource(signal: SIGTERM, queue: .main)
termination.setEventHandler { call.cancel() }
termination.activate()
try await call.value
