// SPDX-License-Identifier: Apache-2.0

import Election
import JobHost
import JobRules
import Paxos
import Placement
import RecordFormat
import Session

struct Host {
    let index: Int
    /// A lost disk makes a new one.
    var node: NodeID
    var incarnation: UInt64 = 0
    /// The entry for the founding decree.
    var member: MemberEntry
    var clock: HostClock
    /// Counts power failures. A page of an earlier boot is void.
    var boot = 0
    var drive: Drive
    /// The record that a start after a power failure would find; nil if it is lost.
    var record: Record? {
        get { memory?.record }
        set { memory = newValue.map { StoredRecord($0) } }
    }
    /// The record in an object, so that read access copies nothing.
    private(set) var memory: StoredRecord?
    /// The newest synced write of this node.
    var stored = RecordID(1)
    /// Whether a copy was damaged since both were written.
    var hasDamagedCopy = false
    /// Whether a sync has failed, so that the disk may hold anything.
    var hasFailed = false
    var page = Page()
    var machine = Machine()
    var process: Process?
    /// Removed from the cluster. It does not start again.
    var isRetired = false
    /// The host whose state directory this is: itself or, for a copied disk, the original.
    var stateOwner: Int
    var image: DiskImage?
    var holdups: [Holdup] = []
    var idle = Traffic()
    /// Whether its release counts a lease by the `drift` setting, as 0.1.0 does.
    var countsByDrift = false
    var versions: ClosedRange<UInt8> = 1...1
    /// The number of its present address (`Place`).
    var move = 0
    var staysDown = false
    var isReady = true
    /// The file `outlived` of the state directory (R25, recovery).
    var outlived: (cluster: ClusterID?, survivors: [NodeID]) = (nil, [])
    /// The file `leaving`, which names an identity.
    var leaving: NodeID?
    /// The file `placement` of the runtime directory, and the boot in which it was written.
    var jobMemory = (text: "", boot: 0)
    var historyFile = HistoryFile()

    mutating func endProcess() {
        if let memory = process?.inspect({ $0.policy.memory }), memory.epoch > 0 {
            jobMemory = (memory.text, boot)
        }
        if let survivors = process?.inspect({ $0.outlived }), !survivors.isEmpty {
            outlived = (record?.cluster, survivors)
        }
        if let process, process.isStarted {
            leaving = process.inspect { $0.hasAskedToLeave } ? node : nil
        }
        process = nil
    }
}

final class StoredRecord {
    let record: Record

    init(_ record: Record) { self.record = record }
}
