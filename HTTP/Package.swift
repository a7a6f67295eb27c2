// swift-tools-version: 6.3
// SPDX-License-Identifier: Apache-2.0

import PackageDescription

/// CI sets ELECTD_WARNINGS_AS_ERRORS. For everyone else, the new warnings of a newer compiler must
/// not stop the build.
let warnings: [SwiftSetting] =
    Context.environment["ELECTD_WARNINGS_AS_ERRORS"] == nil ? [] : [.treatAllWarnings(as: .error)]

/// Lets the program start with the libraries of RHEL 9; see CLinux/old_libraries.c.
let wrapped = ["hypot", "hypotf", "_ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE"]

// A separate package, so that building electd does not build an HTTP server.
let package = Package(
    name: "electd-http",
    dependencies: [
        .package(name: "electd", path: ".."),
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
    ],
    targets: [
        .executableTarget(
            name: "electd-http",
            dependencies: [
                .product(name: "ElectClient", package: "electd"),
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ],
            resources: [.embedInCode("page.html")],
            swiftSettings: [
                .enableUpcomingFeature("ExistentialAny"),
                .enableUpcomingFeature("InternalImportsByDefault"),
            ] + warnings,
            linkerSettings: [.unsafeFlags(wrapped.flatMap { ["-Xlinker", "--wrap=\($0)"] })]
        ),
        .executableTarget(
            name: "swift-reader",
            dependencies: [.product(name: "ElectClient", package: "electd")],
            path: "Tests/swift-reader"
        ),
    ],
    swiftLanguageModes: [.v6]
)
