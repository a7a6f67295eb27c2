// SPDX-License-Identifier: Apache-2.0

/// The result of playing a scenario: a diagram and some checked claims for each of its acts.
package struct ScenarioResult {
    let scenario: String
    let summary: String
    let source: String
    package let acts: [Act]

    /// Whether every claim holds.
    package var holds: Bool { acts.allSatisfy { $0.claims.allSatisfy(\.holds) } }

    /// The diagrams, each followed by its claims.
    package var text: String {
        var text = "\(scenario)\n\n\(summary)\nSource: \(source)\n"
        for act in acts {
            text += "\n"
            if let title = act.title { text += "\(title)\n\n" }
            text += act.diagram.text + "\n"
            for claim in act.claims {
                text += (claim.holds ? "holds:  " : "BROKEN: ") + claim.summary + "\n"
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
    package let claims: [Claim]
}

/// A sentence about what has happened in an act, and whether it is true.
package struct Claim {
    package let summary: String
    package let holds: Bool
}
