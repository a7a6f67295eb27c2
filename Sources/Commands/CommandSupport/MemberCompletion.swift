// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import Control
import ElectClient

/// Completes the name of a member, or one of these keys.
package func memberCompletion(or keys: [String] = []) -> CompletionKind {
    .custom { words, _, _ in memberNames(words) + keys.map { "\($0)=" } }
}

/// The member names for tab completion; empty if electd does not reply within half a second.
private func memberNames(_ words: [String]) -> [String] {
    let named = words.firstIndex(of: "--socket").map { $0 + 1 }
    let socket = named.flatMap { words.indices.contains($0) ? words[$0] : nil }
    let daemon = LocalDaemon(at: socket ?? Electd.socket)
    return (try? daemon.briefly.status())?.members.map(\.name) ?? []
}
