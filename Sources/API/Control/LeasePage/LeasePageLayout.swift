// SPDX-License-Identifier: Apache-2.0

/// The layout of the lease page, the memory-mapped file in which the daemon publishes its lease;
/// see Packaging/dev/lease.h. All fields are little endian.
///
/// A sequence lock protects the 32-bit answer and the 64-bit words from `wordsOffset`. All of them
/// are aligned, so that each can be loaded atomically.
public enum LeasePageLayout {
    public static let size = 4096
    /// `ELECTLP1` as a little-endian word.
    public static let magic: UInt64 = 0x3150_4C54_4345_4C45

    public static let magicOffset = 0
    /// The sequence number, 4 bytes; odd during a write.
    public static let sequenceOffset = 8
    /// The answer, 4 bytes.
    public static let answerOffset = 12
    /// The boot id, 16 bytes.
    public static let bootIDOffset = 16
    /// The epoch, 8 bytes.
    public static let epochOffset = 32
    /// The slot of the decree, 8 bytes.
    public static let decreeOffset = 40
    /// The end of validity on `CLOCK_BOOTTIME`, in nanoseconds, 8 bytes.
    public static let validUntilOffset = 48
    /// The time of writing on `CLOCK_BOOTTIME`, in nanoseconds, 8 bytes.
    public static let writtenAtOffset = 56
    /// The leader's name, 64 bytes, padded with NULs.
    public static let leaderOffset = 64
    /// This host's name, 64 bytes, padded with NULs.
    public static let selfNameOffset = 128
    /// The cluster id, 16 bytes.
    public static let clusterIDOffset = 192
    /// The inode of the daemon's time namespace, 8 bytes.
    public static let timeNamespaceOffset = 208
    /// The nanoseconds that the daemon's time namespace adds to `CLOCK_BOOTTIME`, 8 bytes, signed.
    public static let clockShiftOffset = 216
    /// A copy of the namespace's inode, 8 bytes, which marks the clock shift as valid. It is 0 if
    /// the daemon does not know the shift.
    public static let shiftNamespaceOffset = 224
    /// When the daemon last ended for a planned restart, on `CLOCK_BOOTTIME`, 8 bytes.
    package static let restartedAtOffset = 232
    /// Until when replies to KeepHold have allowed programs to work, 8 bytes. Only the daemon reads
    /// it.
    package static let promisedUntilOffset = 240
    /// Until when an earlier, deleted lease page may still say `leader` to the programs that have
    /// it mapped, 8 bytes. Only the daemon reads it.
    package static let lostPageEndOffset = 248
    /// The two fields of an `AddressNote`, 8 bytes each. Only the daemon reads them.
    package static let addressEndOffset = 256
    package static let addressDigestOffset = 264
    /// How many calls of Hold are granted, 8 bytes. Only the daemon reads it.
    package static let holderCountOffset = 272
    /// A number that changes whenever status.json changes in more than its times, 8 bytes. It is 0
    /// during such a change, and on the page of a daemon that does not write it.
    package static let statusRevisionOffset = 280

    public static let nameLength = 64
    /// Where the 64-bit words that the sequence lock protects begin, just after the answer.
    public static let wordsOffset = bootIDOffset
    public static let wordCount = (shiftNamespaceOffset + 8 - wordsOffset) / 8
}
