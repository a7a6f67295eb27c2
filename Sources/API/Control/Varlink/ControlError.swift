// SPDX-License-Identifier: Apache-2.0

import ElectTypes

/// An error reply. Programs tell errors apart by name; people read the message.
public enum ControlError: Error, Hashable, Sendable {
    /// A majority of the voters cannot be reached.
    case noQuorum(String, needed: Int, reachable: Int)
    /// This host does not know who leads.
    case unsure(String)
    /// The change is unsafe, or impossible at the moment.
    case refused(String)
    /// Only the leader can do this. `leader` is its name, if it is known.
    case notLeader(String, leader: String?)
    /// There is no such member, or this host is not a member.
    case notMember(String)
    /// The time limit has passed.
    case timedOut(String)
    /// The caller may not change anything.
    case permissionDenied(String)
    /// Too many clients are connected.
    case busy(String)
    /// The message is not a valid call. electd closes the connection.
    case malformed(String)
    /// `org.varlink.service`: unknown interface.
    case interfaceNotFound(String)
    /// `org.varlink.service`: unknown method.
    case methodNotFound(String)
    /// `org.varlink.service`: this version does not serve the method.
    case methodNotImplemented(String)
    /// `org.varlink.service`: the parameter is missing, unknown or invalid.
    case invalidParameter(String)
    /// `org.varlink.service`: the method returns a stream and needs `more`.
    case expectedMore
    /// An error of a newer daemon, which this program does not know.
    case other(name: String, message: String)

    /// The name on the socket, such as `io.electd.Refused`.
    public var name: String {
        switch self {
        case .noQuorum: "io.electd.NoQuorum"
        case .unsure: "io.electd.Unsure"
        case .refused: "io.electd.Refused"
        case .notLeader: "io.electd.NotLeader"
        case .notMember: "io.electd.NotMember"
        case .timedOut: "io.electd.TimedOut"
        case .permissionDenied: "io.electd.PermissionDenied"
        case .busy: "io.electd.Busy"
        case .malformed: "io.electd.Malformed"
        case .interfaceNotFound: "org.varlink.service.InterfaceNotFound"
        case .methodNotFound: "org.varlink.service.MethodNotFound"
        case .methodNotImplemented: "org.varlink.service.MethodNotImplemented"
        case .invalidParameter: "org.varlink.service.InvalidParameter"
        case .expectedMore: "org.varlink.service.ExpectedMore"
        case .other(let name, _): name
        }
    }

    /// The exit status for a program whose only call failed with this error.
    public var exitCode: ExitCode {
        switch self {
        case .noQuorum, .unsure: .unknown
        case .refused, .notLeader, .notMember, .permissionDenied: .refused
        case .timedOut: .timedOut
        case .busy: .unreachable
        case .malformed, .interfaceNotFound, .methodNotFound, .methodNotImplemented,
            .invalidParameter, .expectedMore, .other:
            .failure
        }
    }
}

extension ControlError {
    /// The advice that ends each error message after which a change may still take effect. It sends
    /// the operator to the leader, because this host may have missed the decree.
    package static var unknownOutcome: String {
        "the change may or may not have been made; to find out, run \(command: "electctl history") on the leader"
    }
}

extension ControlError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .noQuorum(let message, _, _), .unsure(let message), .refused(let message),
            .notLeader(let message, _), .notMember(let message), .timedOut(let message),
            .permissionDenied(let message), .busy(let message), .malformed(let message):
            message
        case .interfaceNotFound(let interface): "electd has no interface \(interface)"
        case .methodNotFound(let method), .methodNotImplemented(let method):
            """
            electd does not know \(method): if it is older than this program, \
            \(run: "systemctl restart electd")
            """
        case .invalidParameter(let parameter): "electd rejects the parameter \(parameter)"
        case .expectedMore: "this method returns a stream, so the call needs \"more\": true"
        case .other(let name, let message): message.isEmpty ? name : "\(message) (\(name))"
        }
    }
}

extension ControlError {
    /// The whole Varlink reply, including its NUL.
    public func reply() -> [UInt8] {
        var writer = JSONWriter()
        writer.object { writer in
            writer.field("error", name)
            writer.field("parameters") { writer in
                writer.object { writeParameters(to: &$0) }
            }
        }
        writer.append(0)
        return writer.bytes
    }

    private func writeParameters(to writer: inout JSONWriter) {
        switch self {
        case .noQuorum(let message, let needed, let reachable):
            writer.field("message", message)
            writer.field("needed", needed)
            writer.field("reachable", reachable)
        case .notLeader(let message, let leader):
            writer.field("message", message)
            writer.field("leader", leader)
        case .unsure(let message), .refused(let message), .notMember(let message),
            .timedOut(let message), .permissionDenied(let message), .busy(let message),
            .malformed(let message), .other(_, let message):
            writer.field("message", message)
        case .interfaceNotFound(let interface): writer.field("interface", interface)
        case .methodNotFound(let method), .methodNotImplemented(let method):
            writer.field("method", method)
        case .invalidParameter(let parameter): writer.field("parameter", parameter)
        case .expectedMore: break
        }
    }

    struct Parameters: Decodable {
        var message: String?
        var needed: Int?
        var reachable: Int?
        var leader: String?
        var interface: String?
        var method: String?
        var parameter: String?
    }

    init(name: String, _ parameters: Parameters) {
        let message = parameters.message ?? ""
        self =
            switch name {
            case "io.electd.NoQuorum":
                .noQuorum(
                    message,
                    needed: parameters.needed ?? 0,
                    reachable: parameters.reachable ?? 0
                )
            case "io.electd.Unsure": .unsure(message)
            case "io.electd.Refused": .refused(message)
            case "io.electd.NotLeader": .notLeader(message, leader: parameters.leader)
            case "io.electd.NotMember": .notMember(message)
            case "io.electd.TimedOut": .timedOut(message)
            case "io.electd.PermissionDenied": .permissionDenied(message)
            case "io.electd.Busy": .busy(message)
            case "io.electd.Malformed": .malformed(message)
            case "org.varlink.service.InterfaceNotFound":
                .interfaceNotFound(parameters.interface ?? "")
            case "org.varlink.service.MethodNotFound": .methodNotFound(parameters.method ?? "")
            case "org.varlink.service.MethodNotImplemented":
                .methodNotImplemented(parameters.method ?? "")
            case "org.varlink.service.InvalidParameter":
                .invalidParameter(parameters.parameter ?? "")
            case "org.varlink.service.PermissionDenied":
                .permissionDenied("electd does not permit this")
            case "org.varlink.service.ExpectedMore": .expectedMore
            default: .other(name: name, message: message)
            }
    }
}
