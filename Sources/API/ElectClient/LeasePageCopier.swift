// SPDX-License-Identifier: Apache-2.0

import Control
import Linux

/// Reads the lease page with system calls, because truncating a mapped page would kill the reader.
struct LeasePageCopier: Sendable {
    private let bootID: [UInt8]? = try? BootClock.bootID()
    private let clock: LeaseClock

    init() throws(SystemError) {
        clock = LeaseClock(namespace: try BootClock.timeNamespace(), shift: BootClock.offset())
    }

    /// The fields are nil if the page is damaged, half written, or of another boot or clock.
    func read(_ file: borrowing File) -> (fields: LeaseFields?, obstacle: Problem?) {
        guard let fields = readConsistently(file) else { return (nil, nil) }
        let isOfThisBoot = fields.bootID == bootID ? true : file.isInMemory
        let obstacle = LeasePageReader.obstacle(
            at: file.path,
            hidesBoot: !isOfThisBoot && bootID == nil,
            otherClock: !fields.clock.agrees(with: clock)
        )
        return (isOfThisBoot && obstacle == nil ? fields : nil, obstacle)
    }

    /// See `LeasePageLayout.statusRevisionOffset`.
    static func statusRevision(_ file: borrowing File) throws(SystemError) -> UInt64 {
        let bytes: [UInt8] = try file.read(at: LeasePageLayout.statusRevisionOffset, count: 8)
        return word(bytes[...])
    }

    /// Gives up after about 10 ms, because the daemon may be suspended in the middle of a write.
    private func readConsistently(_ file: borrowing File) -> LeaseFields? {
        for _ in 0..<10 {
            guard let bytes = try? file.read(at: 0, count: LeasePageLayout.size),
                let again = try? file.read(at: 0, count: LeasePageLayout.size),
                let page = LeaseFields.read(page: bytes)
            else { return nil }
            if bytes == again, page.sequence.isMultiple(of: 2) { return page.fields }
            sleep(for: .milliseconds(1))
        }
        return nil
    }
}
