// swift-tools-version: 6.3
// SPDX-License-Identifier: Apache-2.0

import PackageDescription

/// `make build` sets ELECTD_STATIC: then the programs that need no shared library link fully static.
let isStatic = Context.environment["ELECTD_STATIC"] != nil
let fullyStatic: [LinkerSetting] = isStatic ? [.unsafeFlags(["-static-executable"])] : []

/// Hardens the services: every symbol is bound at the start, so the table of symbols can be read-only.
/// Exported symbols would take 1.7 MiB. CLinux/hypot.c explains the last flag.
let daemon: [LinkerSetting] = [
    .unsafeFlags(
        ["-z", "now", "--no-export-dynamic", "--wrap=hypotf"].flatMap { ["-Xlinker", $0] }
    )
]

/// `make fuzz` sets ELECTD_FUZZ: then our modules count which branches an input takes, and look for
/// bad accesses to memory.
let isFuzzed = Context.environment["ELECTD_FUZZ"] != nil
let sanitized = "-sanitize=fuzzer,address"

let strict: [SwiftSetting] =
    [
        .enableUpcomingFeature("ExistentialAny"),
        .enableUpcomingFeature("InternalImportsByDefault"),
        .enableUpcomingFeature("MemberImportVisibility"),
        .strictMemorySafety(),
        .treatAllWarnings(as: .error),
    ] + (isFuzzed ? [.unsafeFlags([sanitized, "-enable-testing"])] : [])

/// The core has no clock and no tasks: without this import their names do not compile. Its small
/// functions are inlined across modules.
let pure =
    strict + [
        .unsafeFlags(["-Xfrontend", "-disable-implicit-concurrency-module-import"]),
        .unsafeFlags(["-cross-module-optimization"], .when(configuration: .release)),
    ]

let crypto = Target.Dependency.product(name: "Crypto", package: "swift-crypto")
let system = Target.Dependency.product(name: "SystemPackage", package: "swift-system")
let arguments = Target.Dependency.product(name: "ArgumentParser", package: "swift-argument-parser")

/// The program that reads generated input; its `main` is libFuzzer's.
let fuzzing: [Target] = [
    .target(name: "CLeasePage", path: "Tests/Fuzz/CLeasePage"),
    .target(
        name: "Fuzzing",
        dependencies: [
            "CLeasePage", "Config", "Control", "ElectClient", "ElectTypes", "Election",
            "GoldenFile",
            "Linux", "Paxos", "Session", "Storage", "Wire",
        ],
        path: "Tests/Fuzz",
        exclude: ["CLeasePage", "electfuzz", "run.sh"],
        swiftSettings: strict
    ),
    .executableTarget(
        name: "electfuzz",
        dependencies: ["Fuzzing"],
        path: "Tests/Fuzz/electfuzz",
        linkerSettings: [.unsafeFlags([sanitized])]
    ),
]

let package = Package(
    name: "electd",
    products: [.library(name: "ElectClient", targets: ["ElectClient"])],
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        .package(url: "https://github.com/apple/swift-crypto", from: "4.5.2"),
        .package(url: "https://github.com/apple/swift-system", from: "1.8.1"),
    ],
    targets: [
        // The core: values, no clock, no disk, no network.
        .target(name: "ElectTypes", swiftSettings: strict),
        .target(name: "Paxos", swiftSettings: pure),
        .target(name: "Election", dependencies: ["ElectTypes", "Paxos"], swiftSettings: pure),
        .target(
            name: "Wire",
            dependencies: ["ElectTypes", "Election", "Paxos"],
            swiftSettings: pure
        ),
        .target(
            name: "Storage",
            dependencies: ["Wire", "Election", "Paxos"],
            swiftSettings: pure
        ),
        .target(
            name: "Session",
            dependencies: ["ElectTypes", "Paxos", crypto],
            swiftSettings: pure
        ),
        .target(name: "Jobs", dependencies: ["ElectTypes"], swiftSettings: pure),

        // The operating system and the programs.
        .target(name: "CLinux"),
        .target(
            name: "Linux",
            dependencies: ["CLinux", "ElectTypes", system],
            swiftSettings: strict
        ),
        .systemLibrary(
            name: "CSystemd",
            pkgConfig: "libsystemd",
            providers: [.apt(["libsystemd-dev"])]
        ),
        .target(
            name: "Systemd",
            dependencies: ["CSystemd", "ElectTypes", system],
            swiftSettings: strict
        ),
        .target(
            name: "Config",
            dependencies: ["CLinux", "ElectTypes", system],
            swiftSettings: strict
        ),
        .target(
            name: "Control",
            dependencies: ["ElectTypes"],
            resources: [
                .embedInCode("io.electd.varlink"), .embedInCode("org.varlink.service.varlink"),
            ],
            swiftSettings: strict
        ),
        .target(
            name: "State",
            dependencies: ["Paxos", "Election", "Storage", "Linux", "Session", crypto],
            swiftSettings: strict
        ),
        .target(
            name: "Daemon",
            dependencies: [
                "Paxos", "Election", "Wire", "Storage", "Session", "State", "Linux", "Systemd",
                "Config", "Control", "ElectTypes", "Jobs", system,
            ],
            swiftSettings: strict
        ),
        .target(
            name: "ElectClient",
            dependencies: ["Control", "Linux", system],
            swiftSettings: strict
        ),
        .target(
            name: "Services",
            dependencies: ["Config", "Control", "ElectClient", "ElectTypes", "Linux", system],
            swiftSettings: strict
        ),
        .target(
            name: "electd-switch",
            dependencies: [
                "Config", "Control", "ElectClient", "ElectTypes", "Jobs", "Linux", "Systemd",
                arguments,
                system,
            ],
            swiftSettings: strict
        ),
        .executableTarget(
            name: "electd",
            dependencies: [
                "Config", "Control", "Daemon", "ElectClient", "Linux", "Services", "Systemd",
                "electd-switch",
                arguments,
            ],
            swiftSettings: strict,
            linkerSettings: daemon
        ),
        .executableTarget(
            name: "electctl",
            dependencies: [
                "Config", "Control", "ElectClient", "ElectTypes", "Election", "Jobs", "Linux",
                "Services",
                "State", arguments, system,
            ],
            swiftSettings: strict,
            linkerSettings: fullyStatic
        ),

        // The same replica with simulated faults.
        .target(
            name: "Simulator",
            dependencies: [
                "ElectTypes", "Paxos", "Election", "Jobs", "Wire", "Storage", "Session",
            ],
            path: "Sources/Simulation/Simulator",
            swiftSettings: pure
        ),
        .target(
            name: "Scenarios",
            dependencies: ["ElectTypes", "Paxos", "Election"],
            path: "Sources/Simulation/Scenarios",
            swiftSettings: pure
        ),
        .target(
            name: "Explorer",
            dependencies: ["Paxos", "Election"],
            path: "Sources/Simulation/Explorer",
            swiftSettings: pure
        ),
        .executableTarget(
            name: "electsim",
            dependencies: [
                "Config", "Control", "Election", "Linux", "Simulator", "Scenarios", "Explorer",
                arguments,
            ],
            path: "Sources/Simulation/electsim",
            swiftSettings: strict,
            linkerSettings: fullyStatic
        ),

        // The benchmark, which is not installed.
        .executableTarget(
            name: "electbench",
            dependencies: ["Control", "ElectClient", "Linux", system],
            path: "Sources/Simulation/electbench",
            swiftSettings: strict,
            linkerSettings: fullyStatic
        ),

        // Helpers for several test modules.
        .target(
            name: "GoldenFile",
            dependencies: ["ElectTypes", "Election", "Paxos"],
            path: "Tests/Support/GoldenFile",
            swiftSettings: strict
        ),
        .target(
            name: "FakeElectd",
            dependencies: ["Control", "Linux", system],
            path: "Tests/Support/FakeElectd",
            swiftSettings: strict
        ),

        .testTarget(name: "PaxosTests", dependencies: ["Paxos"], swiftSettings: strict),
        .testTarget(
            name: "ElectionTests",
            dependencies: ["ElectTypes", "Paxos", "Election", "Scenarios", "GoldenFile"],
            exclude: ["testdata"],
            swiftSettings: strict
        ),
        .testTarget(
            name: "SimulatorTests",
            dependencies: ["ElectTypes", "Paxos", "Election", "Simulator", "Storage", "Wire"],
            swiftSettings: strict
        ),
        .testTarget(
            name: "ExplorerTests",
            dependencies: ["Explorer", "Election", "Paxos"],
            swiftSettings: strict
        ),
        .testTarget(
            name: "ScenarioTests",
            dependencies: ["Scenarios", "GoldenFile"],
            exclude: ["testdata"],
            swiftSettings: strict
        ),
        .testTarget(
            name: "WireTests",
            dependencies: ["ElectTypes", "Wire", "Election", "Paxos", "GoldenFile"],
            exclude: ["testdata"],
            swiftSettings: strict
        ),
        .testTarget(
            name: "StorageTests",
            dependencies: ["ElectTypes", "Storage", "Election", "Paxos", "GoldenFile"],
            exclude: ["testdata"],
            swiftSettings: strict
        ),
        .testTarget(name: "LinuxTests", dependencies: ["Linux", system], swiftSettings: strict),
        .testTarget(
            name: "SwitchTests",
            dependencies: ["electd-switch", "Control", "ElectTypes", "Jobs"],
            swiftSettings: strict
        ),
        .testTarget(
            name: "ServicesTests",
            dependencies: ["Control", "ElectTypes", "Linux", "Services"],
            swiftSettings: strict
        ),
        .testTarget(
            name: "SystemdTests",
            dependencies: ["Systemd", "Linux", system],
            swiftSettings: strict
        ),
        .testTarget(
            name: "ConfigTests",
            dependencies: ["Config", "ElectTypes", system],
            swiftSettings: strict
        ),
        .testTarget(name: "ControlTests", dependencies: ["Control"], swiftSettings: strict),
        .testTarget(
            name: "ElectClientTests",
            dependencies: ["ElectClient", "FakeElectd", "Control", "Linux"],
            swiftSettings: strict
        ),
        .testTarget(
            name: "ElectctlTests",
            dependencies: [
                "electctl", "Config", "ElectClient", "ElectTypes", "FakeElectd", "Control", "Jobs",
                "Linux",
                arguments,
            ],
            swiftSettings: strict
        ),
        .testTarget(name: "ElectsimTests", dependencies: ["electsim"], swiftSettings: strict),
        .testTarget(
            name: "SessionTests",
            dependencies: ["ElectTypes", "Paxos", "Session", "GoldenFile"],
            exclude: ["testdata"],
            swiftSettings: strict
        ),
        .testTarget(
            name: "DaemonTests",
            dependencies: [
                "Config", "Daemon", "State", "Storage", "Session", "Control", "ElectClient",
                "FakeElectd", "GoldenFile", "ElectTypes", "Election", "Jobs", "Linux", "Paxos",
                system,
            ],
            swiftSettings: strict
        ),
        .testTarget(
            name: "ProcessTests",
            dependencies: [
                "Control", "ElectClient", "FakeElectd", "Linux", "electd", "electctl", "electbench",
            ],
            swiftSettings: strict
        ),
    ] + (isFuzzed ? fuzzing : []),
    swiftLanguageModes: [.v6]
)

// `swift test --filter` builds every test module. ELECTD_TESTS="WireTests StorageTests" builds only these.
if let wanted = Context.environment["ELECTD_TESTS"]?.split(separator: " ") {
    package.targets.removeAll { $0.isTest && !wanted.contains($0.name[...]) }
}
