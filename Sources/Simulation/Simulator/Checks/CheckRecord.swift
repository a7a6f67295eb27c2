// SPDX-License-Identifier: Apache-2.0

/// Marks what the checks record about a world, as opposed to the state of that world.
///
/// No function in this folder is `mutating` on `World`, so the compiler keeps a check from changing
/// the hosts, the event queue or the dice. A check can still set a property with this wrapper.
/// `DaemonProcess` and `Machine` are classes for speed, and lack that protection.
@propertyWrapper struct CheckRecord<Value> {
    private final class Storage {
        var value: Value

        init(_ value: Value) { self.value = value }
    }

    private var storage: Storage

    init(wrappedValue: Value) { storage = Storage(wrappedValue) }

    var wrappedValue: Value {
        _read { yield storage.value }
        nonmutating _modify { yield &storage.value }
    }

    /// Stops sharing the value with other copies of the world.
    mutating func detach() { storage = Storage(storage.value) }
}
