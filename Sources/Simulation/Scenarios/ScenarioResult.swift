// SPDX-License-Identifier: Apache-2.0

/// The result of playing a scenario: a diagram and some checked conclusions for each of its acts.
package struct ScenarioResult {
    let scenario: String
    let summary: String
    let source: String
    package let acts: [Act]

    /// Whether every conclusion holds.
    package var holds: Bool { acts.allSatisfy { $0.conclusions.allSatisfy(\.holds) } }

    /// The diagrams, each followed by its conclusions.
    package var text: String {
        var text = "\(scenario)\n\n\(summary)\nSource: \(source)\n"
        for act in acts {
            text += "\n"
            if let title = act.title { text += "\(title)\n\n" }
            text += act.diagram.text + "\n"
            for conclusion in act.conclusions {
                text += (conclusion.holds ? "holds:  " : "BROKEN: ") + conclusion.summary + "\n"
            }
        }
        return text
    }

    /// The same text as an SVG document.
    package var svg: String { SVGDocument(title: scenario, text: text).source }
}

/// A part of a scenario, with hosts of its own. Some scenarios first show a naive protocol, and then electd.
package struct Act {
    let title: String?
    let diagram: Diagram
    package let conclusions: [Conclusion]
}

/// A sentence about what has happened in an act, and whether it is true.
package struct Conclusion {
    package let summary: String
    package let holds: Bool
}
