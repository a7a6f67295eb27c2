// SPDX-License-Identifier: Apache-2.0

public import ElectTypes
import Glibc
import SystemPackage

extension ClusterKey {
    public var base64Text: String { base64(bytes) }

    public init(
        path: String,
        credentialsDirectory: String?
    ) throws(ConfigurationError) {
        self = try Self.all(path: path, credentialsDirectory: credentialsDirectory)[0]
    }

    /// Reads the keys from the credential `cluster.key` if systemd has passed one
    /// (`$CREDENTIALS_DIRECTORY`), and from `path` otherwise: the cluster key, and the one before
    /// it, which a host needs that joins while the key is changed.
    public static func all(
        path: String,
        credentialsDirectory: String?
    ) throws(ConfigurationError) -> [ClusterKey] {
        var file = path
        var result = Result { () throws(KeyFault) in try all(in: file, isOurs: true) }
        if let credentialsDirectory {
            let credential = credentialsDirectory + "/cluster.key"
            // systemd protects credentials with an ACL, which stat(2) shows as a mode that the
            // group can read.
            let passed = Result { () throws(KeyFault) in
                try all(in: credential, isOurs: false)
            }
            switch passed {
            // No credential, or the empty one that the unit passes for a missing file.
            case .failure(.system(.noSuchFileOrDirectory)), .failure(.wrongLength(0)):
                break
            default:
                file = credential
                result = passed
            }
        }
        do {
            return try result.get()
        } catch {
            throw ConfigurationError(file: file, error.sentence(file))
        }
    }

    private static func all(in file: String, isOurs: Bool) throws(KeyFault) -> [ClusterKey] {
        do {
            let descriptor = try openForReading(file, mayBePipe: false)
            return try descriptor.closeAfter {
                var status = stat()
                if unsafe fstat(descriptor.rawValue, &status) != 0 {
                    throw KeyFault.system(Errno(rawValue: errno))
                }
                if status.st_mode & S_IFMT != S_IFREG { throw KeyFault.notAFile }
                if isOurs, status.st_mode & 0o077 != 0 {
                    throw KeyFault.tooOpen(status.st_mode & 0o7777)
                }
                return try all(contents: try readAll(descriptor, limit: 4096))
            }
        } catch let fault as KeyFault {
            throw fault
        } catch let error as Errno {
            throw .system(error)
        } catch {
            throw .system(.ioError)
        }
    }

    private static func all(contents: [UInt8]) throws(KeyFault) -> [ClusterKey] {
        let text = utf8(contents) ?? contents
        let words = text.split { [0x20, 0x09, 0x0A, 0x0D].contains($0) }
        if words.isEmpty { throw .wrongLength(0) }
        var keys: [ClusterKey] = []
        for word in words {
            guard let bytes = Config.bytes(base64: word) else { throw .notBase64 }
            guard let key = ClusterKey(bytes: bytes) else { throw .wrongLength(bytes.count) }
            keys.append(key)
        }
        return keys
    }
}

private enum KeyFault: Error {
    case system(Errno)
    case notAFile
    case tooOpen(mode_t)
    case notBase64
    case wrongLength(Int)

    func sentence(_ file: String) -> String {
        switch self {
        case .system(.noSuchFileOrDirectory):
            """
            the cluster key is missing: copy it from another host; on the first host, run 'electctl key \
            generate \(file)'
            """
        case .system(.fileTooLarge):
            """
            is not a cluster key, because the file is too long: copy the key file from another host
            """
        case .notAFile, .system(.notSupported):
            """
            is not a cluster key, because it is not a regular file: write the path of the file in Key=
            """
        case .system(let error): "cannot read the cluster key: \(error)"
        case .tooOpen(let mode):
            """
            other users can read this cluster key, because its mode is 0\(String(mode, radix: 8)): run 'chmod \
            600 \(file)', and 'electctl key rotate' if the key may be known; if a container or a service \
            manager sets this mode, name the file cluster.key and set CREDENTIALS_DIRECTORY to its directory
            """
        case .notBase64:
            "is not a cluster key: it must be one line of base64, as 'electctl key generate' writes it"
        case .wrongLength(let count):
            """
            is not a cluster key, because it has \(count) bytes instead of \(ClusterKey.length): copy the key \
            file from another host
            """
        }
    }
}

/// RFC 4648, section 4.
private let alphabet = Array(
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8
)

func base64(_ bytes: [UInt8]) -> String {
    var letters: [UInt8] = []
    for start in stride(from: 0, to: bytes.count, by: 3) {
        let group = bytes[start..<min(start + 3, bytes.count)]
        let bits = group.reduce(0) { $0 << 8 | UInt32($1) } << UInt32(8 * (3 - group.count))
        for index in 0..<4 {
            let isFilled = index <= group.count
            letters.append(
                isFilled ? alphabet[Int(bits >> UInt32(18 - 6 * index)) & 63] : UInt8(ascii: "=")
            )
        }
    }
    return String(decoding: letters, as: UTF8.self)
}

/// Returns nil if the letters are not exactly what `base64` writes.
func bytes(base64 letters: some Sequence<UInt8>) -> [UInt8]? {
    var bytes: [UInt8] = []
    var bits: UInt32 = 0
    var count = 0
    var filling = 0
    for letter in letters {
        count += 1
        if letter == UInt8(ascii: "=") {
            filling += 1
            bits <<= 6
        } else {
            guard filling == 0, let value = alphabet.firstIndex(of: letter) else { return nil }
            bits = bits << 6 | UInt32(value)
        }
        if count % 4 == 0 {
            bytes += [
                UInt8(truncatingIfNeeded: bits >> 16), UInt8(truncatingIfNeeded: bits >> 8),
                UInt8(truncatingIfNeeded: bits),
            ]
            bits = 0
        }
    }
    guard count % 4 == 0, filling <= 2, filling < max(count, 1) else { return nil }
    let isExact = bytes.suffix(filling).allSatisfy { $0 == 0 }
    return isExact ? bytes.dropLast(filling) : nil
}
