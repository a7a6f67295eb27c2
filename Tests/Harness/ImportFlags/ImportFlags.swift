// SPDX-License-Identifier: Apache-2.0

import Foundation
import PackagePlugin

/// Prints the compiler options that find the C modules on which ElectClient depends, one on each line.
/// Only SwiftPM knows which modules these are, because a new version of a dependency may add one.
@main
struct ImportFlags: CommandPlugin {
    func performCommand(context: PluginContext, arguments: [String]) throws {
        let client = try context.package.targets(named: ["ElectClient"])
        for target in client.flatMap(\.recursiveTargetDependencies) {
            if let headers = headers(of: target) {
                print("\"-I\(headers.path(percentEncoded: false))\"")
            }
        }
    }

    private func headers(of target: any Target) -> URL? {
        switch target {
        case let module as ClangSourceModuleTarget: module.publicHeadersDirectoryURL
        case let library as SystemLibraryTarget: library.directoryURL
        default: nil
        }
    }
}
