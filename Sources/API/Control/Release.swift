// SPDX-License-Identifier: Apache-2.0

/// The release of all programs in this package.
public enum Release {
    /// By semver.org. Protocol and file formats have their own versions.
    public static let version = "0.9.3"
}
