// SPDX-License-Identifier: Apache-2.0

import Config
package import Control
package import ElectClient
import ElectTypes
import Glibc
import Linux
package import Synchronization
import SystemPackage

/// What the command line implies for all messages. `Selection` sets it before the command runs.
package struct OutputStyle {
    package var isQuiet = false

    package static let current = Mutex(OutputStyle())
}

// Prints a line in a single write. A reader that closes the pipe early, as in `electctl status |
// grep -q db1`, then cannot change the exit status.

package func standardOutput(_ line: String) {
    standardOutput(Array(line.utf8))
}

package func standardOutput(_ bytes: [UInt8]) {
    writeLine(bytes, to: .standardOutput)
}

package func standardOutput(lines: [String]) {
    if !lines.isEmpty { standardOutput(lines.joined(separator: "\n")) }
}

/// Prints lines, wrapped to the width of the terminal. Output to a file or pipe is not wrapped, so
/// that grep finds a value on the same line as its label.
package func standardOutput(page lines: [String]) {
    let width = FileDescriptor.standardOutput.terminalWidth
    standardOutput(lines: lines.flatMap { line in width.map { folded(line, width: $0) } ?? [line] })
}

/// Prints a line that contains the cluster key. A file that the shell has created for it is usually
/// readable by all users, so that is changed first.
package func standardOutput(secret bytes: [UInt8]) {
    do { try FileDescriptor.standardOutput.makePrivate() } catch {
        standardError(
            "electctl: warning: cannot give the output file mode 0600 (\(error.errno)); it contains "
                + "the cluster key, so make sure that other users cannot read it"
        )
    }
    standardOutput(bytes)
}

package func standardOutput(secret line: String) { standardOutput(secret: Array(line.utf8)) }

package func standardError(_ line: String) {
    writeLine(Array(line.utf8), to: .standardError)
}

/// Tells the user about progress or a next step, unless the command has `--quiet`.
package func notice(_ text: String) {
    if !OutputStyle.current.withLock({ $0.isQuiet }) { standardError("electctl: \(text)") }
}

/// Whether a person, and not a script, reads standard output.
package var isOutputTerminal: Bool { FileDescriptor.standardOutput.isTerminal }

/// The width of the terminal on standard output; nil if a script may read the output.
package var terminalWidth: Int? {
    isOutputTerminal ? FileDescriptor.standardOutput.terminalWidth ?? 80 : nil
}

/// Whether to colour the output: only on a terminal, and not with NO_COLOR (no-color.org).
package func wantsColour() -> Bool {
    let isRefused = ProcessEnvironment["NO_COLOR"]?.isEmpty == false
    return isOutputTerminal && !isRefused && ProcessEnvironment["TERM"] != "dumb"
}

/// Dies of SIGPIPE if the reader of standard output has exited, as after `| head -n 1`, without
/// waiting for the next write to fail.
package func endIfOutputIsClosed() {
    guard FileDescriptor.standardOutput.isBrokenPipe else { return }
    // Restore the default action, because a parent such as systemd may have set SIGPIPE to ignored.
    Signals.raiseWithDefaultAction(SIGPIPE)
}

/// Prints lines whenever the status may have changed, until the reader of standard output exits.
///
/// - Parameter lines: gets the status, or nil while there is no daemon.
package func printLines(
    from follower: consuming StatusFollower,
    _ lines: (Status?) -> [String]
) throws(Failure) {
    do throws(ClientError) {
        while true {
            let status = try follower.next(output: FileDescriptor.standardOutput.rawValue)
            standardOutput(lines: lines(status))
            endIfOutputIsClosed()
        }
    } catch {
        throw Failure(error)
    }
}

private func writeLine(_ bytes: [UInt8], to descriptor: FileDescriptor) {
    do { try descriptor.writeBlocking(bytes + [UInt8(ascii: "\n")]) } catch {
        // Ignore EPIPE, since the reader has exited. Report every other error.
        guard descriptor == .standardOutput, error.errno != .brokenPipe else { return }
        standardError("electctl: cannot write to standard output: \(error.errno)")
        exit(1)
    }
}

/// Breaks a line at spaces. A word or a quoted command that is longer than `width` stays whole.
///
///      Repair   start db3 or repair its network; if it is lost, run
///               'electctl join' on a new host
func folded(_ line: String, width: Int) -> [String] {
    guard visibleWidth(line) > width else { return [line] }
    let indent = hangingIndent(of: visible(line))
    guard indent + 20 <= width else { return [line] }
    var lines: [String] = []
    var current = ""
    for word in joiningQuotations(words(of: line)) {
        let spaces = String(repeating: " ", count: word.blanks)
        // Never break before the first word of a line, since that would not make it fit.
        let isBegun = visibleWidth(current) > indent
        if isBegun, visibleWidth(current) + word.blanks + visibleWidth(word.text) > width {
            lines.append(current)
            current = String(repeating: " ", count: indent) + word.text
        } else {
            current += spaces + word.text
        }
    }
    return lines + [current]
}

/// A word, and the number of spaces before it.
private typealias Word = (blanks: Int, text: String)

/// Makes one word of each text in single quotes. If a command were pasted with a line break in it, the
/// shell would run its first part alone.
private func joiningQuotations(_ words: [Word]) -> [Word] {
    func closes(_ word: Word) -> Bool { visible(word.text).last { !".,;:)".contains($0) } == "'" }

    var joined: [Word] = []
    var rest: ArraySlice<Word> = words[...]
    while let first = rest.first {
        let opens: Bool = visible(first.text).trimmingPrefix("(").hasPrefix("'")
        let end: Int = (opens ? rest.firstIndex(where: closes) : nil) ?? rest.startIndex
        let others = rest[...end].dropFirst().map {
            String(repeating: " ", count: $0.blanks) + $0.text
        }
        joined.append((first.blanks, first.text + others.joined()))
        rest = rest[(end + 1)...]
    }
    return joined
}

private func words(of line: String) -> [Word] {
    var words: [Word] = []
    var blanks = 0
    for piece in line.split(separator: " ", omittingEmptySubsequences: false) {
        if piece.isEmpty {
            blanks += 1
        } else {
            words.append((blanks, String(piece)))
            blanks = 1
        }
    }
    return words
}

/// The indent for the continuation of a wrapped line. It aligns with the text after a label such as
/// `Repair   `, or else is two more than the line's own indent, including the leader's `* `.
private func hangingIndent(of line: String) -> Int {
    let words = words(of: line.hasPrefix("* ") ? "  " + line.dropFirst(2) : line)
    let own = words.first?.blanks ?? 0
    guard own == 0, words.count > 1, words[1].blanks > 1 else { return own + 2 }
    return visibleWidth(words[0].text) + words[1].blanks
}

private func visibleWidth(_ text: String) -> Int { visible(text).count }

private func visible(_ text: String) -> String {
    var visible = ""
    var isInEscape = false
    for character in text {
        if character == "\u{1B}" {
            isInEscape = true
        } else if isInEscape {
            isInEscape = character != "m"
        } else {
            visible.append(character)
        }
    }
    return visible
}

/// Formats rows as aligned columns. The columns listed in `isNumber` are aligned right.
///
/// - Parameter dispensable: the columns that a terminal of this `width` does without, in this order,
///   if they are empty or the table is too wide. A script always gets all columns.
package func table(
    _ rows: [[String]],
    isNumber: Set<Int>,
    dispensable: [Int] = [],
    width: Int? = nil
)
    -> [String]
{
    let rows = rows.map { $0.map(\.printable) }
    let widths = (rows.first ?? []).indices.map { column in
        rows.map { $0[column].count }.max() ?? 0
    }
    var columns = Array(widths.indices)
    for column in dispensable {
        guard let width else { break }
        let isEmpty = rows.dropFirst().allSatisfy { $0[column] == "-" }
        let needed = columns.map { widths[$0] + 2 }.reduce(-2, +)
        if isEmpty || needed > width { columns.removeAll { $0 == column } }
    }
    return rows.map { row in
        var line = columns.map { column in
            let space = String(repeating: " ", count: widths[column] - row[column].count)
            return isNumber.contains(column) ? space + row[column] : row[column] + space
        }.joined(separator: "  ")
        while line.last == " " { line.removeLast() }
        return line
    }
}

/// Colours text for a terminal, or leaves it plain for a pipe.
package struct TerminalColours {
    let isOn: Bool

    package init(isOn: Bool) { self.isOn = isOn }

    package func good(_ text: String) -> String { code("32", text) }
    package func bad(_ text: String) -> String { code("31", text) }
    package func head(_ text: String) -> String { code("1", text) }

    /// A table whose first row is its heading.
    package func headedTable(_ rows: [[String]], isNumber: Set<Int>) -> [String] {
        let lines = table(rows, isNumber: isNumber)
        return [head(lines[0])] + lines.dropFirst()
    }

    package func headline(of diagnosis: Diagnosis) -> String {
        switch diagnosis.severity {
        case .ok: good(diagnosis.text.printable)
        case .warning: code("33", diagnosis.text.printable)
        case .fault: bad(diagnosis.text.printable)
        }
    }

    private func code(_ code: String, _ text: String) -> String {
        isOn ? "\u{1B}[\(code)m\(text)\u{1B}[0m" : text
    }
}

package func counted(_ count: Int, _ noun: String) -> String {
    switch count {
    case 0: "no \(noun)"
    case 1: "1 \(noun)"
    default: "\(count) \(noun)s"
    }
}

/// Formats a measured duration for a message, such as `1.5ms`.
package func roundedText(nanoseconds: UInt64) -> String {
    TimeSpan(nanoseconds: Int64(clamping: nanoseconds)).roundedText
}
