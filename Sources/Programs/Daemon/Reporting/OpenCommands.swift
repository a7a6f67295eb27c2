// SPDX-License-Identifier: Apache-2.0

internal import Control
internal import Election

/// The commands that have no outcome yet, so that the journal can say what was done or refused.
struct OpenCommands {
    private var asks: [Ask] = []

    /// Bounds the memory, whatever becomes of the commands.
    private static let limit = 256

    mutating func add(_ ask: Ask) {
        if asks.count == Self.limit { asks.removeFirst() }
        asks.append(ask)
    }

    /// Forgets the command that the event answers, and returns it as an operator would type it.
    mutating func take(answeredBy event: Event) -> String? {
        guard case .answered(let id, _) = event, let index = asks.firstIndex(where: { $0.id == id })
        else { return nil }
        let command = asks.remove(at: index).command
        guard case .set(let name, var change) = command, !change.labelKeys.isEmpty else {
            return "\(command)"
        }
        // Name only the labels that were changed. An empty value removes a label.
        change.labels = change.labelKeys.map { key in
            change.labels?.first { $0.key == key } ?? Label(key: key, value: "")
        }
        return "\(Command.set(name: name, change))".printable
    }
}
