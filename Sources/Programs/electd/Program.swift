// SPDX-License-Identifier: Apache-2.0

import Linux
import electd_switch

/// All services share this program file, so a host has their code in memory only once. They stay
/// separate processes with their own rights. The name under which the file is started selects one.
@main
enum Program {
    static func main() {
        // dpkg-divert(1) and administrators add suffixes.
        switch programName() {
        case let name where name.hasPrefix("electd-switch"): runSwitch()
        case let name where name.hasPrefix("electctl"): ServiceCommands.main()
        default: DaemonCommand.main()
        }
    }
}
