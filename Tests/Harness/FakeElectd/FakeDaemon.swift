// SPDX-License-Identifier: Apache-2.0

package import Control
import FoundationEssentials
import Glibc
import Linux
import Synchronization
import SystemPackage

/// A fake electd: real sockets, without elections.
///
/// It serves one connection at a time on its own thread. The test's closure gets the number of the
/// connection, from 0, and each call that expects a reply.
public final class FakeDaemon: Sendable {
    /// A step in handling a call.
    public enum Step: Sendable {
        /// Sends bytes as they are.
        case send([UInt8])
        /// Closes the connection.
        case close
    }

    /// Returns the steps for a call.
    package typealias Script = @Sendable (_ connection: Int, _ call: Call) -> [Step]

    /// The path of its socket.
    public let socket: String
    private let script: Script
    private let received = Mutex<[Call]>([])

    /// Every call so far, in order.
    package var calls: [Call] { received.withLock { $0 } }

    /// Listens in an existing directory.
    package init(in directory: String, _ script: @escaping Script) throws {
        socket = directory + "/electd.sock"
        self.script = script
        let listener = try UnixListener(path: socket)
        start(listener)
    }

    private func start(_ listener: consuming UnixListener) {
        let job = Job(daemon: self, listener: listener)
        var thread = pthread_t()
        let box = unsafe Unmanaged.passRetained(job).toOpaque()
        let result = unsafe pthread_create(&thread, nil, runJob, box)
        precondition(result == 0, "no thread for the fake daemon")
        pthread_detach(thread)
    }

    fileprivate func serve(_ listener: borrowing UnixListener) {
        for number in 0... {
            guard let stream = accept(listener) else { return }
            serve(stream, number)
        }
    }

    private func accept(_ listener: borrowing UnixListener) -> UnixStream? {
        var waiting = pollfd(fd: listener.descriptor.rawValue, events: Int16(POLLIN), revents: 0)
        while unsafe poll(&waiting, 1, -1) >= 0 {
            if let stream = try? listener.accept() { return stream }
        }
        return nil
    }

    private func serve(_ stream: consuming UnixStream, _ number: Int) {
        var splitter = FrameSplitter()
        var decoder = CallDecoder()
        var buffer = [UInt8](repeating: 0, count: 4096)
        while case .bytes(let count) = stream.receive(into: &buffer, until: nil) {
            splitter.append(buffer[..<count])
            while let message = try? splitter.next() {
                guard let call = try? decoder.decode(message) else { return }
                received.withLock { $0.append(call) }
                if call.oneway { continue }
                for step in script(number, call) {
                    switch step {
                    case .send(let bytes): _ = stream.send(bytes, until: nil)
                    case .close: return
                    }
                }
            }
        }
    }
}

/// The thread's argument; a pthread takes one pointer.
private final class Job {
    let daemon: FakeDaemon
    let listener: UnixListener

    init(daemon: FakeDaemon, listener: consuming UnixListener) {
        self.daemon = daemon
        self.listener = listener
    }
}

private func runJob(_ pointer: UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? {
    if let pointer = unsafe pointer {
        let job = unsafe Unmanaged<Job>.fromOpaque(pointer).takeRetainedValue()
        job.daemon.serve(job.listener)
    }
    return nil
}

/// A temporary directory, which is removed at the end of the test.
public final class TemporaryDirectory: Sendable {
    /// The path, without a slash at the end.
    public let path: String

    /// Creates an empty directory.
    public init() throws {
        path = Self.newPath()
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
    }

    /// A random path for a temporary directory. Its letters spell nothing, so a test that looks for
    /// a word or a number in a message cannot find it in this path.
    public static func newPath() -> String {
        let letters = (1...12).compactMap { _ in "JKQVWXZ".randomElement() }
        return "\(FileManager.default.temporaryDirectory.path)/electd-\(String(letters))"
    }

    deinit { try? FileManager.default.removeItem(atPath: path) }

    /// Writes or replaces a file.
    @discardableResult
    public func replace(_ name: String, with bytes: [UInt8]) throws -> String {
        let file = "\(path)/\(name)"
        try Data(bytes).write(to: URL(filePath: file), options: .atomic)
        return file
    }
}
