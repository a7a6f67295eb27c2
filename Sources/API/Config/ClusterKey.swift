// SPDX-License-Identifier: Apache-2.0

public import ElectTypes
import FoundationEssentials
import Linux
import SystemPackage

extension ClusterKey {
    public var base64Text: String { base64(bytes) }

    /// The file in which a service manager passes the key, given `$CREDENTIALS_DIRECTORY`.
    package static func credentialPath(in directory: String) -> String {
        "\(directory)/cluster.key"
    }

    public init(
        path: String,
        credentialsDirectory: String?
    ) throws(ConfigurationError) {
        self = try Self.all(path: path, credentialsDirectory: credentialsDirectory)[0]
    }

    /// Reads the current cluster key, followed by the previous key if the file has it. A host needs
    /// both to join during a key rotation. The keys come from the credential `cluster.key` if
    /// systemd has passed it (`$CREDENTIALS_DIRECTORY`), and from `path` otherwise.
    public static func all(
        path: String,
        credentialsDirectory: String?
    ) throws(ConfigurationError) -> [ClusterKey] {
        let credential: String? = credential(in: credentialsDirectory)
        let file = credential ?? path
        // Do not check the mode of a credential. systemd protects it with an ACL, which stat(2)
        // shows as if the group could read the file.
        do { return try all(in: file, checksMode: credential == nil) } catch {
            throw ConfigurationError(file: file, error.message(file))
        }
    }

    /// The credential that takes precedence over `Key=`, even if it is damaged. Nil if there is
    /// none, or only the empty one that the unit passes for a missing file.
    package static func credential(in directory: String?) -> String? {
        guard let path = directory.map(credentialPath) else { return nil }
        do { _ = try all(in: path, checksMode: false) } catch {
            if case .system(.noSuchFileOrDirectory) = error { return nil }
            if case .wrongLength(0) = error { return nil }
        }
        return path
    }

    private static func all(in file: String, checksMode: Bool) throws(KeyFileError) -> [ClusterKey]
    {
        let text: String
        do {
            let opened = try File.open(file)
            let status = try opened.status()
            let mode = status.permissions.rawValue
            if status.type != .regular { throw KeyFileError.notAFile }
            if checksMode, mode & 0o077 != 0 { throw KeyFileError.tooOpen(mode) }
            text = try TextFile(opened, limit: 4096).text
        } catch let error as SystemError {
            throw .system(error.errno)
        } catch {
            throw error as? KeyFileError ?? .system(.ioError)
        }
        return try all(text: text)
    }

    private static func all(text: String) throws(KeyFileError) -> [ClusterKey] {
        let words = text.utf8.split { " \t\n\r".utf8.contains($0) }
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

/// Why a file cannot be used as the cluster key.
private enum KeyFileError: Error {
    case system(Errno)
    case notAFile
    case tooOpen(UInt32)
    case notBase64
    case wrongLength(Int)

    func message(_ file: String) -> String {
        switch self {
        case .system(.noSuchFileOrDirectory):
            """
            the cluster key is missing: copy it from another host; on the first host, run \
            \(command: "electctl key generate \(file)")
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
            other users can read this cluster key, because its mode is 0\(String(mode, radix: 8)): run \
            \(command: "chmod 600 \(file)"), and \(command: "electctl key rotate") if the key may be known; if a container or a service \
            manager sets this mode, name the file cluster.key and set CREDENTIALS_DIRECTORY to its directory
            """
        case .notBase64:
            "is not a cluster key: it must be one line of base64, as \(command: "electctl key generate") writes it"
        case .wrongLength(let count):
            """
            is not a cluster key, because it has \(count) bytes instead of \(ClusterKey.length): copy the key \
            file from another host
            """
        }
    }
}

func base64(_ bytes: [UInt8]) -> String { Data(bytes).base64EncodedString() }

/// Decodes base64 strictly: returns nil unless the text is exactly what `base64` writes. Foundation
/// alone would accept some damaged keys, such as one with stray bits in its last letter.
func bytes(base64 text: some Collection<UInt8>) -> [UInt8]? {
    guard let data = Data(base64Encoded: Data(text)), data.base64EncodedData().elementsEqual(text)
    else { return nil }
    return Array(data)
}
