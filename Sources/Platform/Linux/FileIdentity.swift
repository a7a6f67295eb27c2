// SPDX-License-Identifier: Apache-2.0

package import SystemPackage

/// The device and inode of a file, which show whether a path still leads to the same file.
public struct FileIdentity: Hashable, Sendable {
    private let device: DeviceID
    private let inode: Inode

    /// Returns nil if there is no file. Does not follow a symbolic link.
    public init?(_ path: String) throws(SystemError) {
        do throws(SystemError) {
            self.init(try FileSystem.status(of: path, followingLink: false))
        } catch {
            if error.errno == .noSuchFileOrDirectory || error.errno == .notDirectory { return nil }
            throw error
        }
    }

    package init(_ status: Stat) {
        device = status.deviceID
        inode = status.inode
    }

    /// The form that `stat -c %d:%i` prints.
    package var text: String { "\(device.rawValue):\(inode.rawValue)" }
}
