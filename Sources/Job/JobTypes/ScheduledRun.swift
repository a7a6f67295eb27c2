// SPDX-License-Identifier: Apache-2.0

/// Work on the leader that ends by itself, and that maintenance should not interrupt: the service
/// of a timer, or the command of `electctl run --no-wait`.
package struct ScheduledRun: Hashable, Sendable, Decodable, CustomStringConvertible {
    /// The service or the program.
    package let name: String
    /// Tells this run from the next one: the time at which systemd started the service, or the
    /// process ID of `electctl run`.
    package let id: UInt64

    package init(name: String?, id: UInt64) {
        self.name = name?.shortened(toBytes: JobState.textLimit) ?? "a program"
        self.id = id
    }

    package var isService: Bool { UnitName(name).isService }

    package var description: String { isService ? name : "\(name) (process \(id))" }
}
