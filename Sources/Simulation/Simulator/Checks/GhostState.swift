// SPDX-License-Identifier: Apache-2.0

/// Marks ghost state: what the checks remember about a world, and what the simulated hosts never see.
///
/// No function in this folder is `mutating` on `World`, so the compiler keeps a check from changing
/// the hosts, the event queue or the PRNGs. A check can still set a property with this wrapper.
/// `DaemonProcess` and `JobRuntime` are classes for speed, and lack that protection.
@propertyWrapper struct GhostState<Value> {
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
