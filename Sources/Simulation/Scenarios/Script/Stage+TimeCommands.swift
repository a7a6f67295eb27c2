// SPDX-License-Identifier: Apache-2.0

import Election

// The commands of a script that let time pass, or change how long things take.

extension Stage {
    func play(_ verb: TimeVerb, _ words: inout ScriptWords) throws(ScriptError) {
        switch verb {
        case .advance: advance(by: try words.nextSpan())
        case .settle: settle()
        case .setPacketDelay: packetDelay = try words.nextSpan()
        case .setSyncTime: syncTime = try words.nextSpan()
        case .setExtraDelay:
            let host = try nextHost(&words)
            host.extraDelay = try words.nextSpan()
        case .slew:
            let host = try nextHost(&words)
            host.ownClock.setRate(ppm: try words.nextPPM(), at: now)
        }
    }
}
