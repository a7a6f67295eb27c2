// SPDX-License-Identifier: Apache-2.0

import Foundation
import FoundationXML
import GoldenFile
import Testing

@testable import Scenarios

/// `REWRITE=1 swift test` writes the files in `testdata` again. The difference is the review.
@Suite("the stories of the literature")
struct ScenarioTests {
    static let names = Scenario.all.map(\.name)

    @Test("every conclusion of a story holds", arguments: names)
    func conclusions(name: String) throws {
        let result = try #require(Scenario.named(name)).perform()
        #expect(!result.acts.isEmpty)
        for act in result.acts {
            #expect(!act.conclusions.isEmpty, "an act without a conclusion")
            for conclusion in act.conclusions { #expect(conclusion.holds, "\(conclusion.summary)") }
        }
        #expect(result.holds)
    }

    @Test("a story has the text of its golden file, every time", arguments: names)
    func text(name: String) throws {
        let scenario = try #require(Scenario.named(name))
        let text = scenario.perform().text
        let before = try GoldenFile("\(name).txt").text(rewritten: text)
        #expect(before.split(separator: "\n") == text.split(separator: "\n"))
        #expect(before == text)
        #expect(scenario.perform().text == text)
    }

    @Test("a conclusion that does not hold is marked in the text and fails the story")
    func brokenConclusion() {
        let result = Self.makeResult(holds: false)
        #expect(result.text.contains("holds:  n1's value is chosen\nBROKEN: 1 < 0 & 0 > 1\n"))
        #expect(!result.holds)
        #expect(Self.makeResult(holds: true).holds)
    }

    @Test("the SVG document is well-formed and has every character at its place")
    func svg() {
        let svg = Self.makeResult(holds: false).svg
        #expect(XMLParser(data: Data(svg.utf8)).parse())
        #expect(svg.contains("<text x=\"16 24 32 40\" y=\"24\">test</text>"))
        #expect(svg.contains("BROKEN: 1 &lt; 0 &amp; 0 > 1</text>"))
    }

    private static func makeResult(holds: Bool) -> ScenarioResult {
        var stage = PaxosNode.stage(["n1", "n2", "n3"])
        stage.run(on: "n1") { $0.propose("A") }
        stage.deliverAll()
        stage.conclude("n1's value is chosen", stage["n1"].chosen == "A")
        stage.conclude("1 < 0 & 0 > 1", holds)
        let act = stage.finishAct()
        return ScenarioResult(scenario: "test", summary: "A test.", source: "here", acts: [act])
    }

    @Test("names are unique and short, and sentences are sentences")
    func listing() {
        #expect(Set(Self.names).count == Self.names.count)
        for scenario in Scenario.all {
            #expect(scenario.name.allSatisfy { $0.isLetter || $0.isNumber || $0 == "-" })
            #expect(scenario.summary.hasSuffix(".") && scenario.summary.count < 100)
            #expect(!scenario.source.isEmpty)
        }
        #expect(Scenario.named("no-such-story") == nil)
    }
}
