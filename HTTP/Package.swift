// swift-tools-version: 6.3
// SPDX-License-Identifier: Apache-2.0

import PackageDescription

// A separate package, so that building electd does not build an HTTP server.
// It uses FlyingFox because that library has no dependencies.
let package = Package(
    name: "electd-http",
    dependencies: [
        .package(name: "electd", path: ".."),
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        .package(url: "https://github.com/swhitty/FlyingFox", from: "0.27.1"),
    ],
    targets: [
        .executableTarget(
            name: "electd-http",
            dependencies: [
                .product(name: "ElectClient", package: "electd"),
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "FlyingFox", package: "FlyingFox"),
                .product(name: "FlyingSocks", package: "FlyingFox"),
            ],
            resources: [.embedInCode("page.html")],
            swiftSettings: [
                .enableUpcomingFeature("ExistentialAny"),
                .enableUpcomingFeature("InternalImportsByDefault"),
                .enableExperimentalFeature("Extern"),
                .treatAllWarnings(as: .error),
            ],
            // See Connections.swift.
            linkerSettings: [.unsafeFlags(["-Xlinker", "--wrap=accept"])]
        ),
        .executableTarget(
            name: "swift-reader",
            dependencies: [.product(name: "ElectClient", package: "electd")],
            path: "Tests/swift-reader"
        ),
    ],
    swiftLanguageModes: [.v6]
)
