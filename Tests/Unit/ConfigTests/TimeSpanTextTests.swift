// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import Testing

@Suite("durations in sentences")
struct TimeSpanTextTests {
    @Test(
        "a measurement is rounded, also across the boundary of a unit",
        arguments: [
            ("0", "0s"), ("52us", "0.05ms"), ("479us", "0.48ms"), ("6180us", "6.2ms"),
            ("920086us", "920ms"), ("999600us", "1s"), ("2s 40ms", "2s"), ("2s 93ms", "2.1s"),
            ("10092606us", "10s"), ("59.7s", "1min"), ("61.5s", "1min 1s"), ("3907s", "1h 5min"),
        ]
    )
    func rounded(time: String, text: String) throws {
        #expect(try TimeSpan(timeSpan: time).roundedText == text)
    }

    @Test(
        "a setting is exact, and an option reads it back",
        arguments: ["0s", "0.001ms", "666ms", "1.005s", "1.25s", "20s", "1min 30s", "2d"]
    )
    func exact(text: String) throws {
        #expect(try TimeSpan(timeSpan: text).exactText == text)
    }

    @Test(
        "a description keeps the sign, also below a millisecond",
        arguments: [(-500, "-0.5 ms"), (-1500, "-1.5 ms"), (-2000, "-2 ms"), (500, "0.5 ms")]
    )
    func sign(microseconds: Int, text: String) {
        #expect(TimeSpan.microseconds(microseconds).description == text)
    }

    @Test("the zero before a point is optional, except inside a word")
    func leadingPoint() throws {
        #expect(try TimeSpan(timeSpan: ".5s") == .milliseconds(500))
        #expect(try TimeSpan(timeSpan: "1min .25") == .milliseconds(60_250))
        for text in [".", ".s", "1.5.5s", "1min.30s"] {
            #expect(throws: TimeSpanError.notANumber(text)) { try TimeSpan(timeSpan: text) }
        }
    }

    @Test("the extremes do not overflow")
    func extremes() {
        #expect(TimeSpan(nanoseconds: .min).roundedText == "0s")
        #expect(TimeSpan(nanoseconds: .max).roundedText == "106751d 23h")
    }
}
