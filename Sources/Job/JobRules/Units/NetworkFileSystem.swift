// SPDX-License-Identifier: Apache-2.0

/// Recognises the file systems that several hosts may mount at once. Only the type shows that, because
/// ext4 on an iSCSI disk has the option `_netdev` too.
package enum NetworkFileSystem {
    private static let types: Set<Substring> = [
        "9p", "afs", "beegfs", "ceph", "cifs", "davfs", "fuse", "gfs", "gfs2", "glusterfs", "gpfs",
        "lustre", "ncp", "ncpfs", "nfs", "nfs4", "ocfs2", "orangefs", "pvfs2", "smb3", "smbfs",
        "sshfs", "virtiofs",
    ]

    /// - Parameter type: The type as mount(8) takes it, such as `nfs4` or `fuse.sshfs`.
    package static func includes(_ type: String) -> Bool {
        types.contains(type.prefix { $0 != "." })
    }
}
