// SPDX-License-Identifier: Apache-2.0

import Election

/// The numbers by which a `SettingsChange` holds its values.
enum SettingValue {
    static let off: UInt32 = 0
    static let on: UInt32 = 1

    static func flag(_ isOn: Bool) -> UInt32 { isOn ? on : off }

    static func duration(_ span: Span) -> UInt32 { UInt32(span.millisecondsUp) }
}
