// SPDX-License-Identifier: Apache-2.0

// The timeouts and back-offs that follow from the cluster's settings. They affect only how quickly
// the cluster makes progress. The times on which safety depends are in `Voter` and `ClockBound`.

extension Settings {
    /// A live peer is heard several times within this time, even if some datagrams are lost.
    var livenessWindow: TimeSpan { lease * 2 }

    /// A peer that has answered within this time has missed one heartbeat at most.
    var freshnessWindow: TimeSpan { heartbeat * 2 }

    /// How long a leader keeps a command whose conditions may be met in a moment, for example
    /// because the successor has not yet reported the newest decree.
    var commandTimeout: TimeSpan { heartbeat * 4 }

    /// Like `commandTimeout`, but for the hand-over of a daemon that is stopping.
    var stopTimeout: TimeSpan { heartbeat * 2 }

    /// How often a host without a leader contacts the voters while it is not a candidate.
    var contactInterval: TimeSpan { max(lease, .milliseconds(500)) }

    /// The liveness window while there is no leader, and therefore no heartbeat.
    var contactWindow: TimeSpan { contactInterval * 2 }

    /// A running host of another cluster is heard within this time. It may send nothing but the
    /// Hello after each handshake, and handshakes with a silent host are a second apart.
    var otherClusterWindow: TimeSpan { contactWindow + .seconds(3) }

    /// After two hosts were found to share an identity, how long only one of them must be heard
    /// before its messages count again (R23, copies and old images).
    var copyQuarantine: TimeSpan { max(lease * 2, .seconds(1)) }

    /// How long a founder listens before it helps to create a cluster (R10, founding). The members of a
    /// living cluster miss a host after at most two heartbeats, and then call it twice a second.
    package var listeningTime: TimeSpan {
        max(.milliseconds(1500), heartbeat * 2 + .milliseconds(500))
    }

    /// How long a member that keeps going down must answer before it is marked as up again.
    var flappingBackoff: Backoff { Backoff(from: downAfter, to: downAfter * 32) }
}

extension Backoff {
    /// How long an unready leader waits after an aborted hand-over. The first delay is short,
    /// because the service is down meanwhile, and a stop command often succeeds at the second
    /// attempt.
    static var abortedHandover: Backoff { Backoff(from: .seconds(2), to: .seconds(60)) }
}

extension TimeSpan {
    /// The minimum time between two log messages about the same problem with a peer.
    static var reportInterval: TimeSpan { .seconds(60) }
}
