// SPDX-License-Identifier: Apache-2.0

package import Control
package import ElectClient

/// Opens the lease page for a command that must know when the lease ends, and explains a failure.
package func openLeasePage(beside socket: String) throws(Failure) -> LeasePageReader {
    let page: LeasePageReader
    do { page = try LeasePageReader(beside: socket) } catch {
        throw Failure(
            .unreachable,
            "cannot read the lease page, which is beside the socket of electd: \(error)"
        )
    }
    if let obstacle = page.obstacle {
        throw Failure(page.hasOtherClock ? .failure : .unreachable, obstacle.text)
    }
    return page
}
