// SPDX-License-Identifier: Apache-2.0

// Controls units through D-Bus (org.freedesktop.systemd1(5)). Root uses the private socket, as
// systemctl(1) does, and so needs neither polkit nor a D-Bus daemon.

import CSystemd
package import ElectTypes
import Glibc
package import JobRules
package import JobTypes
import Systemd

package struct BusError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The request that failed, such as `StartUnit electd-leader.target`.
    package var request: String
    /// The D-Bus error, such as `org.freedesktop.DBus.Error.AccessDenied`; empty without a reply.
    package var name: String
    package var message: String

    package var description: String { "\(request): \(message)" }

    /// Whether the service manager has rejected the name of the unit.
    package var isBadName: Bool {
        name.hasSuffix(".UnknownObject") || name.hasSuffix(".InvalidArgs")
    }

    fileprivate init(_ request: String, _ result: Int32) {
        self.request = request
        name = ""
        message = unsafe String(cString: strerror(abs(result)))
    }

    fileprivate init(_ request: String, _ result: Int32, _ error: sd_bus_error) {
        self.init(request, result)
        if let text = unsafe error.name { name = unsafe String(cString: text) }
        if let text = unsafe error.message { message = unsafe String(cString: text) }
    }
}

/// A value of D-Bus. Booleans are numbers; arrays and structures are lists.
package enum BusValue: Equatable, Sendable {
    case text(String)
    case number(UInt64)
    case list([BusValue])

    package var text: String { if case .text(let text) = self { text } else { "" } }
    package var number: UInt64 { if case .number(let number) = self { number } else { 0 } }
    package var list: [BusValue] { if case .list(let list) = self { list } else { [] } }
    package var unit: UnitName { UnitName(text) }
    package var units: [UnitName] { list.map(\.unit) }
    package var texts: [String] { list.map(\.text) }

    /// A missing element is an empty list.
    package subscript(index: Int) -> BusValue { index < list.count ? list[index] : .list([]) }
}

/// A unit as `systemctl list-units` shows it.
package struct ListedUnit: Equatable, Sendable {
    package let name: UnitName
    package let active: ActiveState
    package let sub: SubState
    package let queuedJob: QueuedJob?

    /// - Parameter row: An element of the reply to ListUnitsByPatterns.
    package init(_ row: BusValue) {
        name = row[0].unit
        active = ActiveState(row[3].text)
        sub = SubState(row[4].text)
        queuedJob = row[8].text.isEmpty ? nil : QueuedJob(row[8].text)
    }
}

package enum UnitEvent: Equatable, Sendable {
    /// Properties of a unit have changed. `state` is nil unless the event includes `ActiveState`,
    /// and `job` is 0 unless it names a queued job.
    case changed(unit: UnitName, state: ActiveState?, job: UInt64)
    /// The unit's main process has exited, or its start has failed. `runTime` is how long that
    /// process ran, in microseconds.
    case exited(unit: UnitName, isClean: Bool, runTime: UInt64)
    /// A queued job has ended. The unit's last `changed` event shows the resulting state.
    case jobEnded(UInt64, unit: UnitName, result: QueuedJobResult)
    case jobQueued(UInt64, unit: UnitName)
    /// The service manager begins or ends a reload.
    case reload

    fileprivate static let properties: Set = [
        "ActiveState", "Job", "Result", "ExecMainCode", "ExecMainStartTimestampMonotonic",
        "ExecMainExitTimestampMonotonic",
    ]

    /// Interprets the signal PropertiesChanged, which systemd sends separately for each interface.
    package init(of unit: UnitName, _ values: [String: BusValue]) {
        let start = values["ExecMainStartTimestampMonotonic"]?.number ?? 0
        let exit = values["ExecMainExitTimestampMonotonic"]?.number ?? 0
        let result = values["Result"].map { UnitResult($0.text) }
        if exit > start {
            let isClean =
                values["ExecMainCode"]?.number == UInt64(CLD_EXITED)
                && result == .success
            self = .exited(unit: unit, isClean: isClean, runTime: exit - start)
        } else if let result, result != .success {
            self = .exited(unit: unit, isClean: false, runTime: 0)
        } else {
            self = .changed(
                unit: unit,
                state: values["ActiveState"].map { ActiveState($0.text) },
                job: values["Job"]?[0].number ?? 0
            )
        }
    }
}

/// A connection to systemd for controlling and observing units. No call takes longer than `limit`,
/// even if systemd hangs. `start`, `stop` and `reload` do not wait at all, but systemd handles them
/// before later calls.
@safe package struct UnitBus: ~Copyable {
    private let bus: OpaquePointer

    private static let service = "org.freedesktop.systemd1"
    private static let path = "/org/freedesktop/systemd1"
    private static let privateSocket = "/run/systemd/private"

    /// - Parameters:
    ///   - limit: nil does not wait for the connection. Then use only `ask` and `nextReply`.
    ///   - needsEvents: whether to fail without the private socket, which alone sends them. It is
    ///     missing for a moment at each `systemctl daemon-reexec`.
    package init(limit: TimeSpan?, needsEvents: Bool = false) throws(BusError) {
        var opened: OpaquePointer?
        var result: Int32
        if geteuid() == 0, unsafe needsEvents || access(Self.privateSocket, F_OK) == 0 {
            result = unsafe sd_bus_new(&opened)
            if result >= 0 {
                result = unsafe sd_bus_set_address(opened, "unix:path=\(Self.privateSocket)")
            }
            if result >= 0 { result = unsafe sd_bus_start(opened) }
        } else {
            result = unsafe sd_bus_open_system(&opened)
        }
        if let limit = limit.map({ UInt64(max(1, $0.wholeMicroseconds)) }) {
            let end = monotonicMicroseconds() + limit
            // sd_bus_call(3) would wait for the connection without a limit.
            while result >= 0, unsafe sd_bus_is_ready(opened) == 0 {
                result = unsafe sd_bus_process(opened, nil)
                guard result == 0 else { continue }
                let now = monotonicMicroseconds()
                result = now < end ? unsafe sd_bus_wait(opened, end - now) : -ETIMEDOUT
            }
            if result >= 0 { result = unsafe sd_bus_set_method_call_timeout(opened, limit) }
        }
        guard result >= 0, let bus = unsafe opened else {
            _ = unsafe sd_bus_close_unref(opened)
            throw BusError("connect to the service manager", result)
        }
        unsafe self.bus = bus
    }

    package func setLimit(_ limit: TimeSpan) {
        _ = unsafe sd_bus_set_method_call_timeout(bus, UInt64(max(1, limit.wholeMicroseconds)))
    }

    // A flush would block if the service manager hangs, so close without it.
    deinit { _ = unsafe sd_bus_close_unref(bus) }

    /// Readable when an event has arrived. A call may also receive events, so read all of them
    /// before waiting.
    package var descriptor: Int32 { unsafe sd_bus_get_fd(bus) }

    /// Asks systemd to start the unit, which cancels any queued stop.
    ///
    /// - Parameter alone: whether to start it without the units that it wants or requires.
    package func start(_ unit: UnitName, alone: Bool = false) throws(BusError) {
        try send("StartUnit", [unit.text, alone ? "ignore-requirements" : "replace"])
    }

    /// Asks systemd to restart the unit if it is active.
    package func restart(_ unit: UnitName) throws(BusError) {
        try send("TryRestartUnit", [unit.text, "replace"])
    }

    /// Asks systemd to stop the unit, which cancels any queued start.
    ///
    /// - Parameter alone: whether to stop it at once, and without the units that depend on it.
    package func stop(_ unit: UnitName, alone: Bool = false) throws(BusError) {
        try send("StopUnit", [unit.text, alone ? "ignore-dependencies" : "replace"])
    }

    package func thaw(_ unit: UnitName) throws(BusError) { try send("ThawUnit", [unit.text]) }

    package func reload() throws(BusError) { try send("Reload", []) }

    /// Returns those of the units that are loaded, and loads none. A template stands for all its
    /// instances.
    package func list(_ units: [UnitName]) throws(BusError) -> [ListedUnit] {
        let patterns = units.map { $0.isTemplate ? $0.with(argument: "*") : $0 }
        let arguments: [BusValue] = [.list([]), .list(patterns.map { .text($0.text) })]
        let reply = try call("ListUnitsByPatterns", arguments)
        return (reply.read()?.list ?? []).map(ListedUnit.init)
    }

    package func stopJobs() throws(BusError) -> [(id: UInt64, unit: UnitName)] {
        let jobs = try call("ListJobs", []).read()?.list ?? []
        return jobs.filter { QueuedJob($0[2].text) == .stop }.map { ($0[0].number, $0[1].unit) }
    }

    /// - Parameter interface: `Unit`, or a type of unit such as `Service`.
    package func value(
        _ property: String,
        in interface: String = "Unit",
        of unit: UnitName
    ) throws(BusError) -> BusValue {
        let reply = try call("Get", [.text("\(Self.service).\(interface)"), .text(property)], unit)
        return reply.read() ?? .list([])
    }

    /// Reads several properties with one call. A unit has only those of its type.
    package func values(
        _ properties: Set<String>,
        of unit: UnitName
    ) throws(BusError) -> [String: BusValue] {
        let reply = try call("GetAll", [.text("")], unit)
        return reply.readDictionary(keys: properties)
    }

    /// Requests a property of a unit without waiting. Returns the number that identifies the reply.
    package func ask(_ property: String, of unit: UnitName) throws(BusError) -> UInt64 {
        let message = try request("Get", [.text("\(Self.service).Unit"), .text(property)], unit)
        var question: UInt64 = 0
        let result = unsafe sd_bus_send(bus, message.pointer, &question)
        if result < 0 { throw BusError("Get \(unit)", result) }
        return question
    }

    /// Returns the next reply to `ask`, or nil if none has arrived. Events are discarded. For an
    /// error reply, the value is the error message.
    package func nextReply() throws(BusError) -> (question: UInt64, value: BusValue)? {
        while let message = try nextMessage() {
            if let question = message.replyCookie { return (question, message.read() ?? .list([])) }
        }
        return nil
    }

    private func nextMessage() throws(BusError) -> BusMessage? {
        var received: OpaquePointer?
        let result = unsafe sd_bus_process(bus, &received)
        let message = unsafe BusMessage(received)
        guard result >= 0 else { throw BusError("read from the service manager", result) }
        return result == 0 ? nil : consume message
    }

    /// Returns nil if no event waits. The private socket sends events without a subscription.
    ///
    /// - Throws: if the connection is lost.
    package func nextEvent() throws(BusError) -> UnitEvent? {
        while let message = try nextMessage() {
            switch message.member {
            case "Reloading": return .reload
            case "JobNew":
                let values = BusValue.list((0..<3).compactMap { _ in message.read() })
                return .jobQueued(values[0].number, unit: values[2].unit)
            case "JobRemoved":
                let values = BusValue.list((0..<4).compactMap { _ in message.read() })
                return .jobEnded(
                    values[0].number,
                    unit: values[2].unit,
                    result: QueuedJobResult(values[3].text)
                )
            case "PropertiesChanged":
                guard let unit = message.object(below: "\(Self.path)/unit") else { continue }
                _ = message.read()
                return UnitEvent(
                    of: UnitName(unit),
                    message.readDictionary(keys: UnitEvent.properties)
                )
            default: break
            }
        }
        return nil
    }

    private func send(_ method: String, _ arguments: [String]) throws(BusError) {
        let message = try request(method, arguments.map { .text($0) }, nil)
        let result = unsafe sd_bus_send(bus, message.pointer, nil)
        if result < 0 { throw BusError(method, result) }
    }

    private func call(
        _ method: String,
        _ arguments: [BusValue],
        _ unit: UnitName? = nil
    ) throws(BusError) -> BusMessage {
        let message = try request(method, arguments, unit)
        var error = unsafe sd_bus_error()
        defer { unsafe sd_bus_error_free(&error) }
        var reply: OpaquePointer?
        let result = unsafe sd_bus_call(bus, message.pointer, 0, &error, &reply)
        let name = unit.map { "\(method) \($0)" } ?? method
        if result < 0 { throw unsafe BusError(name, result, error) }
        return unsafe BusMessage(reply)
    }

    /// Builds a method call to systemd's Manager interface, or to the properties of `unit` if it is
    /// given.
    private func request(
        _ method: String,
        _ arguments: [BusValue],
        _ unit: UnitName?
    ) throws(BusError) -> BusMessage {
        var encoded: UnsafeMutablePointer<CChar>?
        defer { unsafe free(encoded) }
        if let unit { _ = unsafe sd_bus_path_encode("\(Self.path)/unit", unit.text, &encoded) }
        let path = unsafe encoded.map { unsafe String(cString: $0) } ?? Self.path
        let interface = unit == nil ? "\(Self.service).Manager" : "org.freedesktop.DBus.Properties"
        var made: OpaquePointer?
        var result = unsafe sd_bus_message_new_method_call(
            bus,
            &made,
            Self.service,
            path,
            interface,
            method
        )
        let message = unsafe BusMessage(made)
        for argument in arguments where result >= 0 { result = message.append(argument) }
        guard result >= 0 else { throw BusError(method, result) }
        return message
    }
}
