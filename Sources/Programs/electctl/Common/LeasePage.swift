// SPDX-License-Identifier: Apache-2.0

import Control
import ElectClient
import Linux

/// Opens the lease page for a command that must know when the lease ends, and explains a failure.
func openLeasePage(beside socket: String) throws(Failure) -> LeasePageReader {
    do { _ = try BootClock.bootID() } catch {
        throw Failure(
            .unreachable,
            "cannot check the lease without the boot ID: \(error); "
                + "if the unit has ProcSubset=pid, remove that setting"
        )
    }
    let page: LeasePageReader
    do { page = try LeasePageReader(beside: socket) } catch {
        throw Failure(
            .unreachable,
            "cannot read the lease page, which is beside the socket of electd: \(error)"
        )
    }
    if page.hasOtherClock {
        throw Failure(
            .failure,
            "cannot tell when the lease ends, because the clock of electd has another offset; "
                + "run this command in a time namespace with the same offsets"
        )
    }
    return page
}
