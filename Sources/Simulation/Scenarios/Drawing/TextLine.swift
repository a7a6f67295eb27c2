// SPDX-License-Identifier: Apache-2.0

/// A line of text that can be written at any position, and grows as needed.
struct TextLine {
    private var characters: [Character] = []

    /// The text without trailing spaces.
    var trimmed: String { String(characters.reversed().drop { $0 == " " }.reversed()) }

    /// Writing beyond the end fills the gap with spaces.
    subscript(position: Int) -> Character {
        get { position < characters.count ? characters[position] : " " }
        set {
            characters += repeatElement(" ", count: max(0, position + 1 - characters.count))
            characters[position] = newValue
        }
    }

    mutating func write(_ text: String, at start: Int) {
        for (offset, character) in text.enumerated() { self[start + offset] = character }
    }
}
