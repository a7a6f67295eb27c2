// SPDX-License-Identifier: Apache-2.0

/// The exit statuses of all programs. "Unsure" must never look like "yes" or "no".
public enum ExitCode: Int32, CaseIterable, Sendable {
    /// Yes; done; stopped normally.
    case success = 0
    case failure = 1
    /// The command line is invalid.
    case usage = 2
    /// No: this host does not lead.
    case no = 3
    /// Unknown: this host is unsure, or there is no quorum.
    case unknown = 4
    /// Refused: unsafe, or not permitted.
    case refused = 5
    /// electd cannot be reached.
    case unreachable = 69
    /// `electctl run`: this host lost leadership, and the command was stopped.
    case lost = 75
    /// electd: this host was removed from the cluster.
    case removed = 77
    /// The configuration is invalid.
    case configuration = 78
    /// The time limit has passed.
    case timedOut = 124
    /// `electctl run`: the command cannot be executed.
    case cannotRun = 126
    /// `electctl run`: the command was not found.
    case notFound = 127
}
