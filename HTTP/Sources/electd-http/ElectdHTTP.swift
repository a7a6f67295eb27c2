// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import ElectClient
import FlyingFox
import FlyingSocks
import Foundation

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
            say(fullMessage(for: error))
            Foundation.exit(2)
        }
    }

    func validate() throws { _ = try address() }

    func run() async throws {
        let directory = socket.lastIndex(of: "/").map { socket[..<$0] } ?? "."
        let lease = LeaseView(path: "\(directory)/lease")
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
        let configuration = HTTPServer.Configuration(
            address: address,
            pool: PatientPool(pool: HTTPServer.defaultPool()),
            logger: .disabled
        )
        do {
            try await HTTPServer(config: configuration, handler: site).run()
        } catch {
            Self.say("cannot listen on \(listen): \(error.localizedDescription)")
            throw ExitCode.failure
        }
    }

    private func address() throws -> (any SocketAddress, port: UInt16) {
        let colon = listen.lastIndex(of: ":") ?? listen.endIndex
        let name = String(listen[..<colon])
        let host = ["": "0.0.0.0", "localhost": "127.0.0.1"][name] ?? name
        do {
            guard let port = UInt16(listen[colon...].dropFirst()) else { throw ExitCode.failure }
            guard host.hasPrefix("["), host.hasSuffix("]") else {
                return (try sockaddr_in.inet(ip4: host, port: port), port)
            }
            let digits = String(host.dropFirst().dropLast())
            return (try sockaddr_in6.inet6(ip6: digits, port: port), port)
        } catch {
            throw ValidationError(
                "--listen \(listen) is not an address and a port: write 127.0.0.1:7378 or [::1]:7378"
            )
        }
    }

    private static func say(_ text: String) {
        FileHandle.standardError.write(Data("electd-http: \(text)\n".utf8))
    }
}
