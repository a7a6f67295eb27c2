// SPDX-License-Identifier: Apache-2.0

// libFuzzer calls `LLVMFuzzerInitialize` once and then `LLVMFuzzerTestOneInput` for each input. The
// program ends at the first input that breaks something, and libFuzzer writes that input to a file.

import Glibc

/// A part of electd that reads input from outside.
struct FuzzTarget: Sendable {
    let name: String
    /// Valid inputs from electd's own encoders. libFuzzer changes them.
    let examples: @Sendable () -> [[UInt8]]
    /// Reads one input. Ends the program if a property is broken.
    let read: @Sendable ([UInt8]) -> Void

    static let all = [
        datagram, handshake, message, fragments, decree, patch, record, request, configuration,
        argument,
        leasePage, replica,
    ]

    private static let chosen: FuzzTarget = {
        let names = all.map(\.name).joined(separator: " ")
        guard let target = all.first(where: { $0.name == option("target") }) else {
            fail("say --target=NAME, with one of: \(names)")
        }
        return target
    }()

    /// libFuzzer leaves options with two hyphens to the program.
    private static func option(_ name: String) -> String? {
        CommandLine.arguments.first { $0.hasPrefix("--\(name)=") }
            .map { String($0.dropFirst(name.count + 3)) }
    }

    fileprivate static func begin() {
        if CommandLine.arguments.contains("--list") {
            for target in all { print(target.name) }
            exit(0)
        }
        guard let directory = option("examples") else { return }
        for (number, example) in chosen.examples().enumerated() {
            let path = "\(directory)/example-\(number)"
            guard let file = unsafe fopen(path, "w") else { fail("cannot write \(path)") }
            unsafe fwrite(example, 1, example.count, file)
            unsafe fclose(file)
        }
        exit(0)
    }

    fileprivate static func read(_ input: [UInt8]) { chosen.read(input) }

    private static func fail(_ sentence: String) -> Never {
        print("electfuzz: \(sentence)")
        exit(2)
    }
}

func demand(_ condition: Bool, _ sentence: @autoclosure () -> String) {
    if !condition { fatalError(sentence()) }
}

/// Unwraps a value of an example.
func certain<Value>(_ value: Value?) -> Value {
    guard let value else { fatalError("an example is not valid") }
    return value
}

@_cdecl("LLVMFuzzerInitialize")
public func initializeFuzzer(
    _ count: UnsafeMutablePointer<Int32>,
    _ arguments: UnsafeMutableRawPointer
) -> Int32 {
    FuzzTarget.begin()
    return 0
}

@_cdecl("LLVMFuzzerTestOneInput")
public func readOneInput(_ bytes: UnsafePointer<UInt8>?, _ count: Int) -> Int32 {
    unsafe FuzzTarget.read([UInt8](UnsafeBufferPointer(start: bytes, count: count)))
    return 0
}

/// Reads an input from the first byte to the last. Missing bytes are 0.
struct InputBytes {
    private var rest: ArraySlice<UInt8>

    init(_ input: [UInt8]) { rest = input[...] }

    var isEmpty: Bool { rest.isEmpty }

    mutating func byte() -> UInt8 { rest.popFirst() ?? 0 }

    mutating func word() -> Int { Int(byte()) << 8 | Int(byte()) }

    mutating func bytes(_ count: Int) -> [UInt8] {
        defer { rest = rest.dropFirst(count) }
        return Array(rest.prefix(count))
    }

    mutating func all() -> [UInt8] { bytes(rest.count) }
}
