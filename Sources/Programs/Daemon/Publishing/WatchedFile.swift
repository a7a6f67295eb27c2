// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Linux

/// A file that the daemon has open, and the warnings for its removal or replacement.
struct WatchedFile: Sendable {
    /// Whether the path still leads to the file that the daemon has opened.
    enum State {
        case unchanged, gone, replaced
    }

    let path: String
    private let file: FileIdentity?
    private let advice: String

    /// - Parameter advice: the consequence, and what to do.
    init(_ path: String, advice: String) {
        self.path = path
        file = try? FileIdentity(path)
        self.advice = advice
    }

    func check() -> State {
        do throws(SystemError) {
            guard let file else { return .unchanged }
            guard let found = try FileIdentity(path) else { return .gone }
            return found == file ? .unchanged : .replaced
        } catch {
            return .unchanged
        }
    }

    func warning(_ state: State) -> String? {
        switch state {
        case .unchanged: nil
        case .gone: "\(path) is gone: \(advice)"
        case .replaced: "\(path) was replaced by another file: \(advice)"
        }
    }
}

extension WatchedFile {
    static func daemonFiles(runtime: String) -> [WatchedFile] {
        let page = WatchedFile(
            RuntimeFile.lease.path(in: runtime),
            advice: "programs of this host cannot see who leads; restart electd"
        )
        let socket = WatchedFile(
            RuntimeFile.socket.path(in: runtime),
            advice: "programs of this host cannot ask electd; restart it"
        )
        return [page, socket]
    }
}
