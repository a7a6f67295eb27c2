// SPDX-License-Identifier: Apache-2.0

/// A sentence about what happened, and whether it is true.
package struct Claim {
    package let summary: String
    package let holds: Bool
}

/// A part of a scenario, with its own hosts. Some scenarios first show a naive protocol, then
/// electd.
package struct Act {
    let title: String?
    let diagram: Diagram
    package let claims: [Claim]
}

/// The result of a scenario.
package struct Performance {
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

    /// The text as an SVG document. Each character has its own position, so the drawing does not
    /// depend on the font.
    package var svg: String {
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        let width = 8 * (lines.map(\.count).max() ?? 0) + 32
        let height = 17 * lines.count + 24
        var svg = """
            <svg xmlns="http://www.w3.org/2000/svg" width="\(width)" height="\(height)" \
            font-family="monospace" font-size="13" xml:space="preserve">
            <title>\(scenario)</title>
            <rect width="100%" height="100%" fill="white"/>

            """
        for (row, line) in lines.enumerated() where !line.isEmpty {
            let places = (0..<line.count).map { "\(16 + 8 * $0)" }.joined(separator: " ")
            let escaped = line.replacing("&", with: "&amp;").replacing("<", with: "&lt;")
            svg += "<text x=\"\(places)\" y=\"\(24 + 17 * row)\">\(escaped)</text>\n"
        }
        return svg + "</svg>\n"
    }
}
