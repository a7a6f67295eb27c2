// SPDX-License-Identifier: Apache-2.0

import Linux
import electd_switch

/// All services share this program file, so a host has their code in memory only once. They stay
/// separate processes with their own rights. The name under which the file is started selects one.
@main
enum Program {
    static func main() {
        switch programName() {
        case "electd-switch": runSwitch()
        case "electctl": ServiceCommands.main()
        default: DaemonCommand.main()
        }
    }
}
