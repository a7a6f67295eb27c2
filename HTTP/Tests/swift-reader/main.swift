// SPDX-License-Identifier: Apache-2.0

// An application of ElectClient for Tests/Interop/table.py. For each line of its input it prints 1
// if the call in its argument says that this host leads, otherwise 0.

import ElectClient
import Glibc

func answer(_ leads: () throws -> Bool) {
    while readLine() != nil {
        print((try? leads()) == true ? 1 : 0)
        fflush(nil)
    }
}

func read(_ call: String?) throws {
    switch call {
    case "leader":
        var electd = try Electd()
        electd.timeout = .milliseconds(500)
        answer { try electd.leader().role == .leader }
    case "lease":
        var page = try LeasePageReader(path: Electd.socket.dropLast("electd.sock".count) + "lease")
        answer { page.leads() }
    default:
        var hold = try Hold()
        var works = false
        answer {
            while let notice = try hold.next(timeout: .milliseconds(20)) {
                switch notice {
                case .held: works = true
                case .letGo:
                    works = false
                    hold.letGo()
                case .lost: works = false
                case .gap: break
                }
            }
            return works
        }
    }
}

try read(CommandLine.arguments.last)
