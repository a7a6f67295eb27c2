// SPDX-License-Identifier: Apache-2.0

/// Marks ghost state: what the checks remember about a world, and what the simulated hosts never
/// see.
///
/// No function in the folder `Checks` is `mutating` on `World`, so the compiler keeps a check from
/// changing the hosts, the event queue or the PRNGs. A check can still set a property that has this
/// wrapper, because the value lives in a class. `DaemonProcess` and `JobRuntime` are classes too,
/// for speed, so the compiler does not protect them.
@propertyWrapper struct GhostState<Value> {
    private final class Storage {
        var value: Value

        init(_ value: Value) { self.value = value }
    }

    private var storage: Storage

    init(wrappedValue: Value) { storage = Storage(wrappedValue) }

    /// The accessors yield the value in place, so that changing a large history does not copy it.
    var wrappedValue: Value {
        _read { yield storage.value }
        nonmutating _modify { yield &storage.value }
    }

    /// Stops sharing the value with other copies of the world.
    mutating func detach() { storage = Storage(storage.value) }
}
