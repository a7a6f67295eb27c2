// SPDX-License-Identifier: Apache-2.0

/// A text as an SVG image. Each character has its own position, so that the lines of a diagram join up
/// whatever font the viewer uses.
struct SVGDocument {
    // All lengths are in pixels.
    private static let fontSize = 13
    private static let characterWidth = 8
    private static let lineHeight = 17
    private static let sideMargin = 16
    private static let firstBaseline = 24

    let title: String
    let text: String

    var source: String {
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        let width = Self.characterWidth * (lines.map(\.count).max() ?? 0) + 2 * Self.sideMargin
        let height = Self.firstBaseline + Self.lineHeight * lines.count
        let elements = lines.enumerated().filter { !$0.element.isEmpty }.map(Self.element)
        return """
            <svg xmlns="http://www.w3.org/2000/svg" width="\(width)" height="\(height)" \
            font-family="monospace" font-size="\(Self.fontSize)" xml:space="preserve">
            <title>\(title)</title>
            <rect width="100%" height="100%" fill="white"/>
            \(elements.joined(separator: "\n"))
            </svg>

            """
    }

    /// The `<text>` element of one line, whose attribute `x` lists the position of each character.
    private static func element(row: Int, line: Substring) -> String {
        let positions = (0..<line.count).map { sideMargin + characterWidth * $0 }
        let x = positions.map(String.init).joined(separator: " ")
        let y = firstBaseline + lineHeight * row
        let escaped = line.replacing("&", with: "&amp;").replacing("<", with: "&lt;")
        return "<text x=\"\(x)\" y=\"\(y)\">\(escaped)</text>"
    }
}
