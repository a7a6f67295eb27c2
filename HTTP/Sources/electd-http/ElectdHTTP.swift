// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import ElectClient
import Foundation
import NIOCore
import NIOPosix

import struct ElectTypes.Instant
import class Linux.Notifier
import func Linux.endOnSignalsAsProcessOne

/// Serves the answers of the local electd over HTTP. It only reads from the socket.
@main
struct ElectdHTTP: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "electd-http",
        abstract: "Serve health checks, metrics and a status page.",
        discussion: "See electd-http(8) for the paths.",
        version: Release.version
    )

    @Option(
        help: ArgumentHelp(
            "The address on which to listen. Only this host can reach 127.0.0.1.",
            valueName: "address:port"
        )
    )
    var listen = "127.0.0.1:7378"

    @Option(
        help: ArgumentHelp(
            "The socket of electd. The lease page is in the same directory.",
            valueName: "path"
        )
    )
    var socket = Electd.socket

    @Option(
        help: ArgumentHelp(
            "A DNS name under which browsers may read. Can be repeated.",
            valueName: "name"
        )
    )
    var host: [String] = []

    static func main() async {
        signal(SIGPIPE, SIG_IGN)
        endOnSignalsAsProcessOne()
        do {
            try await parse().run()
        } catch {
            // A wrong command line ends with 2, not with the library's 64.
            guard exitCode(for: error) == .validationFailure else { exit(withError: error) }
            log(fullMessage(for: error))
            Foundation.exit(2)
        }
    }

    func validate() throws { _ = try address() }

    func run() async throws {
        let directory = socket.lastIndex(of: "/").map { socket[..<$0] } ?? "."
        let lease = LeaseView(directory: String(directory))
        let answers = Answers(socket: socket, lease: lease)
        let (address, port) = try address()
        // On other addresses, clients use names that this program cannot know.
        let isLocal = ["127.", "[::1]:", "localhost:"].contains { listen.hasPrefix($0) }
        let allowed = isLocal || !host.isEmpty ? host.map { $0.lowercased() } : nil
        let site = Site(
            lease: lease,
            answers: answers,
            events: Events(lease: lease, answers: answers),
            names: HostNames(port: port, allowed: allowed)
        )
        Task { [socket] in await site.events.follow(socket: socket) }
        Task { await site.events.sample() }
        do {
            let listener = try await Self.server(for: site).bind(to: address).get()
            Task { try await Self.feedWatchdog(while: listener.eventLoop) }
            try await listener.closeFuture.get()
        } catch {
            Self.log("cannot listen on \(listen): \(error)")
            throw ExitCode.failure
        }
    }

    /// Each turn needs the thread that serves the clients, and one of those that ask electd.
    private static func feedWatchdog(while loop: any EventLoop) async throws {
        let notifier = Notifier(mayBeWrapped: true)
        while true {
            notifier.sendDueNotifications()
            guard notifier.due != .never else { return }
            let pause = notifier.due.nanoseconds - Instant.now().nanoseconds
            try await loop.scheduleTask(in: .nanoseconds(pause)) {}.futureResult.get()
        }
    }

    /// One thread serves all clients in turn, and reads 1 KiB of each at a time.
    private static func server(for site: Site) async throws -> ServerBootstrap {
        let loop = MultiThreadedEventLoopGroup(numberOfThreads: 1).next()
        let all = try await loop.submit { NIOLoopBound(Connections(), eventLoop: loop) }.get()
        return ServerBootstrap(group: loop)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelOption(.backlog, value: SOMAXCONN)
            .serverChannelOption(.maxMessagesPerRead, value: Connections.acceptsPerTurn)
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelOption(.maxMessagesPerRead, value: 1)
            .childChannelOption(
                .recvAllocator,
                value: FixedSizeRecvByteBufferAllocator(capacity: 1024)
            )
            .childChannelInitializer { channel in
                loop.makeCompletedFuture { try Client.serve(channel, with: site, among: all.value) }
            }
    }

    private func address() throws -> (SocketAddress, port: UInt16) {
        let colon = listen.lastIndex(of: ":") ?? listen.endIndex
        let name = String(listen[..<colon])
        let host = ["": "0.0.0.0", "localhost": "127.0.0.1"][name] ?? name
        do {
            guard let port = UInt16(listen[colon...].dropFirst()) else { throw ExitCode.failure }
            let isIPv6 = host.hasPrefix("[") && host.hasSuffix("]")
            guard isIPv6 == host.contains(":") else { throw ExitCode.failure }
            let digits = isIPv6 ? String(host.dropFirst().dropLast()) : host
            return (try SocketAddress(ipAddress: digits, port: Int(port)), port)
        } catch {
            throw ValidationError(
                "--listen \(listen) is not an address and a port: write 127.0.0.1:7378 or [::1]:7378"
            )
        }
    }

    private static func log(_ text: String) {
        FileHandle.standardError.write(Data("electd-http: \(text)\n".utf8))
    }
}
