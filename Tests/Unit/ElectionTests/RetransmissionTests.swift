// SPDX-License-Identifier: Apache-2.0

import Testing

@testable import Election

@Suite struct RetransmissionTests {
    @Test(
        "a sign of life repeats a request at once only after its second timeout",
        arguments: 0...3
    )
    func signOfLife(timeouts: Int) {
        var requests = Retransmission()
        var now = Instant.zero
        let message = Message(cluster: nil, slot: 0, body: .canvass(Canvass()))
        let envelope = Envelope(to: VoterFixture.other, number: 1, message: message)
        requests.ask(.canvass, envelope, sync: .zero, at: now)
        for _ in 0..<timeouts {
            now = requests.deadline
            #expect(requests.resend(sync: .zero, at: now).count == 1)
        }
        requests.resendSoon(at: now)
        #expect(requests.resend(sync: .zero, at: now).count == (timeouts > 1 ? 1 : 0))
    }
}
