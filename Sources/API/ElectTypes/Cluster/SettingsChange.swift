// SPDX-License-Identifier: Apache-2.0

/// New values for some settings. A setting without a new value stays as it is.
public struct SettingsChange: Hashable, Sendable, ExpressibleByDictionaryLiteral {
    private var values: [Setting: UInt32]

    /// Makes a change: `[.lease: 300, .autoPromote: 0]`.
    public init(dictionaryLiteral elements: (Setting, UInt32)...) {
        values = Dictionary(uniqueKeysWithValues: elements)
    }

    /// The new value of a setting; nil if it stays as it is.
    public subscript(setting: Setting) -> UInt32? {
        get { values[setting] }
        set { values[setting] = newValue }
    }
}

extension SettingsChange: CustomStringConvertible {
    /// The arguments of `electctl set`, with a space before each of them.
    public var description: String {
        Setting.allCases.map { setting in
            self[setting].map { " \(setting.name)=\(setting.text($0))" } ?? ""
        }.joined()
    }
}
