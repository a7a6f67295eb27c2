// SPDX-License-Identifier: Apache-2.0

package import ArgumentParser
import CommandSupport
import VirtualIP

/// `electctl hold-address` manages a virtual IP without electd-address@.service.
package struct HoldAddressCommand: ParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: "hold-address",
        abstract: "Keep a virtual IP on a network interface while this host leads.",
        discussion: """
            Runs until SIGTERM or SIGINT. electd-address@.service runs this command; see \
            electd-address(8).
            """
    )

    @OptionGroup var socket: SocketOption
    @Option(
        help: ArgumentHelp(
            "The network interface. Default: the one whose network contains the address.",
            valueName: "name"
        )
    )
    var interface = ""
    @Flag(help: "Remove the address if an earlier run left it, and exit.") var remove = false
    @Argument(
        help: ArgumentHelp("The address and the length of its network prefix: 10.0.0.100/24."),
        transform: { try VirtualAddress(parsing: $0) }
    )
    var address: VirtualAddress

    package init() {}

    package func run() throws {
        if remove { return try address.removeLeftover(on: interface) }
        try address.hold(on: interface, socket: socket.path, log: standardError)
    }
}
