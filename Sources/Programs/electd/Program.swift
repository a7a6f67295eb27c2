// SPDX-License-Identifier: Apache-2.0

import Config
import Linux
import electd_switch

/// The entry point of all services, which selects one by the name under which it was started.
/// Sharing one executable keeps their code in memory only once, while they remain separate
/// processes with their own privileges.
@main
enum Program {
    static func main() {
        CommandStyle.current.instance = .current
        // Match only the prefix, because dpkg-divert(1) and administrators add suffixes to the
        // name.
        switch programName() {
        case let name where name.hasPrefix("electd-switch"): runSwitch()
        case let name where name.hasPrefix("electctl"): ServiceCommands.main()
        default: DaemonCommand.main()
        }
    }
}
