// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobRules
import Linux

extension UnitReport {
    /// Reads the report of electd-switch. It is empty if electd-switch does not run, because the
    /// file may then be outdated.
    package init(runtime: String) {
        let switchPID = HostProbe.file(SwitchFile.pid.path(runtime: runtime)).flatMap {
            SwitchProcess(text: $0).id
        }
        let isAlive = switchPID.map(ProcessStatus.exists) ?? false
        let bytes = try? File.contents(SwitchFile.report.path(runtime: runtime), limit: 1 << 20)
        self.init(text: isAlive ? String(decoding: bytes ?? [], as: UTF8.self) : "")
    }

    package init(besideSocket socket: String) {
        self.init(runtime: String(socket[..<(socket.lastIndex(of: "/") ?? socket.endIndex)]))
    }
}
