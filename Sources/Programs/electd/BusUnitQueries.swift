// SPDX-License-Identifier: Apache-2.0

import HealthChecks
import JobRules
import JobTypes
import Linux
import SystemdBus

/// Answers the `Unit=` health checks like `systemctl is-active`, over one lasting D-Bus connection.
final class BusUnitQueries: UnitStateQueries {
    private var bus: UnitBus?
    private var unanswered = 0

    /// Limits the pending requests, which would otherwise pile up while systemd hangs.
    private static let unansweredMax = 64

    var descriptor: Int32? { bus?.descriptor }

    func ask(_ unit: String) -> UInt64? {
        if bus == nil || unanswered >= Self.unansweredMax {
            bus = try? UnitBus(limit: nil)
            unanswered = 0
        }
        let hasType = UnitName(unit).kind != nil
        unanswered += 1
        return try? bus?.ask("ActiveState", of: hasType ? UnitName(unit) : "\(unit).service")
    }

    func nextAnswer() -> (query: UInt64, isActive: Bool)? {
        do {
            guard let (query, state) = try bus?.nextReply() else { return nil }
            unanswered -= 1
            return (query, ActiveState(state.text).isUp)
        } catch {
            bus = nil
            return nil
        }
    }
}
