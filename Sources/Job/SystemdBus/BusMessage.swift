// SPDX-License-Identifier: Apache-2.0

import CSystemd
import Glibc

/// Owns a message of sd-bus(3), and converts between its contents and `BusValue`.
@safe struct BusMessage: ~Copyable {
    let pointer: OpaquePointer?

    init(_ pointer: OpaquePointer?) { unsafe self.pointer = pointer }

    deinit { _ = unsafe sd_bus_message_unref(pointer) }

    /// The name of the signal or method.
    var member: String? {
        guard unsafe pointer != nil, let name = unsafe sd_bus_message_get_member(pointer) else {
            return nil
        }
        return unsafe String(cString: name)
    }

    /// The number of the request, if this is a reply.
    var replyCookie: UInt64? {
        var number: UInt64 = 0
        guard unsafe pointer != nil, unsafe sd_bus_message_get_reply_cookie(pointer, &number) >= 0
        else { return nil }
        return number
    }

    /// The decoded name of the object that has sent a signal; nil if it is not below `prefix`.
    func object(below prefix: String) -> String? {
        var name: UnsafeMutablePointer<CChar>?
        defer { unsafe free(name) }
        _ = unsafe sd_bus_path_decode(sd_bus_message_get_path(pointer), prefix, &name)
        return unsafe name.map { unsafe String(cString: $0) }
    }

    /// Appends a text or a list of texts. Returns a negative errno if that fails.
    func append(_ value: BusValue) -> Int32 {
        guard case .list(let elements) = value else {
            return unsafe sd_bus_message_append_basic(pointer, code("s"), value.text)
        }
        var result = unsafe sd_bus_message_open_container(pointer, code("a"), "s")
        for element in elements where result >= 0 { result = append(element) }
        guard result >= 0 else { return result }
        return unsafe sd_bus_message_close_container(pointer)
    }

    /// Returns the next value, or nil at the end of the message or of the present container.
    func read() -> BusValue? {
        var type: CChar = 0
        var contents: UnsafePointer<CChar>?
        guard unsafe sd_bus_message_peek_type(pointer, &type, &contents) > 0 else { return nil }
        switch type {
        case code("s"), code("o"):
            var text: UnsafePointer<CChar>?
            guard unsafe sd_bus_message_read_basic(pointer, type, &text) > 0 else { return nil }
            return unsafe text.map { .text(unsafe String(cString: $0)) }
        case code("y"):
            var number: UInt8 = 0
            guard unsafe sd_bus_message_read_basic(pointer, type, &number) > 0 else { return nil }
            return .number(UInt64(number))
        case code("b"), code("u"), code("i"):
            var number: UInt32 = 0
            guard unsafe sd_bus_message_read_basic(pointer, type, &number) > 0 else { return nil }
            return .number(UInt64(number))
        case code("t"):
            var number: UInt64 = 0
            guard unsafe sd_bus_message_read_basic(pointer, type, &number) > 0 else { return nil }
            return .number(number)
        case code("a"), code("r"), code("v"):
            guard unsafe sd_bus_message_enter_container(pointer, type, contents) > 0 else {
                return nil
            }
            var elements: [BusValue] = []
            while let element = read() { elements.append(element) }
            _ = unsafe sd_bus_message_exit_container(pointer)
            return type == code("v") ? elements.first : .list(elements)
        default:
            return unsafe sd_bus_message_skip(pointer, nil) > 0 ? .list([]) : nil
        }
    }

    /// Reads an `a{sv}`, and skips the values of other keys.
    func readDictionary(keys: Set<String>) -> [String: BusValue] {
        var values: [String: BusValue] = [:]
        _ = unsafe sd_bus_message_enter_container(pointer, code("a"), "{sv}")
        while unsafe sd_bus_message_enter_container(pointer, code("e"), "sv") > 0 {
            if let key = read()?.text, keys.contains(key) {
                values[key] = read()
            } else {
                _ = unsafe sd_bus_message_skip(pointer, "v")
            }
            _ = unsafe sd_bus_message_exit_container(pointer)
        }
        return values
    }
}

private func code(_ letter: Unicode.Scalar) -> CChar { CChar(truncatingIfNeeded: letter.value) }
