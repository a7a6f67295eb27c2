// SPDX-License-Identifier: Apache-2.0

import Control
import Glibc

// Each reply is a single write. So a reader that closes the pipe early has seen all of it or
// nothing, and the exit status stays the same: `electctl status | grep -q db1`.

func standardOutput(_ line: String) {
    standardOutput(Array(line.utf8))
}

func standardOutput(_ bytes: [UInt8]) {
    write(bytes + [UInt8(ascii: "\n")], to: STDOUT_FILENO)
}

func standardOutput(lines: [String]) {
    if !lines.isEmpty { standardOutput(lines.joined(separator: "\n")) }
}

/// Folds lines to the width of the terminal. A file or a pipe gets each line whole, so that a
/// search finds a word beside its label.
func standardOutput(page lines: [String]) {
    let width = terminalWidth()
    standardOutput(lines: lines.flatMap { line in width.map { folded(line, width: $0) } ?? [line] })
}

private func terminalWidth() -> Int? {
    var size = winsize()
    guard unsafe ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0 else {
        return nil
    }
    return Int(size.ws_col)
}

func standardError(_ line: String) {
    write(line, to: STDERR_FILENO)
}

/// The user can disable colour (no-color.org).
func wantsColour() -> Bool {
    isatty(STDOUT_FILENO) == 1 && variable("NO_COLOR").isEmpty && variable("TERM") != "dumb"
}

/// Ends as a write would, if the reader of standard output has exited, as after `| head -n 1`.
func endIfOutputIsClosed() {
    var output = pollfd(fd: STDOUT_FILENO, events: 0, revents: 0)
    guard unsafe poll(&output, 1, 0) > 0, output.revents & Int16(POLLERR) != 0 else { return }
    // The parent may have ignored it, as the service manager does.
    signal(SIGPIPE, SIG_DFL)
    raise(SIGPIPE)
}

private func variable(_ name: String) -> String {
    unsafe getenv(name).map { unsafe String(cString: $0) } ?? ""
}

private func write(_ line: String, to descriptor: Int32) {
    write(Array(line.utf8) + [UInt8(ascii: "\n")], to: descriptor)
}

private func write(_ bytes: [UInt8], to descriptor: Int32) {
    // Ignore SIGPIPE only during the write, because child processes would inherit that.
    let previous = signal(SIGPIPE, SIG_IGN)
    defer { _ = signal(SIGPIPE, previous) }
    var rest = bytes[...]
    while !rest.isEmpty {
        let count = unsafe rest.withUnsafeBytes {
            unsafe Glibc.write(descriptor, $0.baseAddress, $0.count)
        }
        if count > 0 {
            rest.removeFirst(count)
        } else if errno == EAGAIN {
            // Another program has made the pipe non-blocking.
            var output = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
            _ = unsafe poll(&output, 1, -1)
        } else if errno != EINTR {
            // Ignore EPIPE, since the reader has exited. Report every other error.
            guard descriptor == STDOUT_FILENO, errno != EPIPE else { return }
            let reason = unsafe String(cString: strerror(errno))
            standardError("electctl: cannot write to standard output: \(reason)")
            exit(1)
        }
    }
}

/// Breaks a line at spaces. A word that is longer than `width` stays whole.
///
///      Since    2026-11-21T21:15:48Z (4s): needed 2, reachable 1: db2,
///               db3 silent for 41s; next: start them, …
func folded(_ line: String, width: Int) -> [String] {
    guard visibleWidth(line) > width else { return [line] }
    let indent = hangingIndent(of: visible(line))
    guard indent + 20 <= width else { return [line] }
    var lines: [String] = []
    var current = ""
    for word in words(of: line) {
        let spaces = String(repeating: " ", count: word.blanks)
        // A new line for a word that is first in its line would not make it fit.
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

private func words(of line: String) -> [(blanks: Int, text: String)] {
    var words: [(blanks: Int, text: String)] = []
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

/// The column of the text after a label and at least two spaces. Without a label: two more than the
/// indent of the line. The star of a leader counts as indent.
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

/// - Parameter isNumber: the columns to align right.
func table(_ rows: [[String]], isNumber: Set<Int>) -> [String] {
    let rows = rows.map { $0.map(\.printable) }
    let widths = (rows.first ?? []).indices.map { column in
        rows.map { $0[column].count }.max() ?? 0
    }
    return rows.map { row in
        var line = row.indices.map { column in
            let space = String(repeating: " ", count: widths[column] - row[column].count)
            return isNumber.contains(column) ? space + row[column] : row[column] + space
        }.joined(separator: "  ")
        while line.last == " " { line.removeLast() }
        return line
    }
}

/// Colours text for a terminal, or leaves it plain for a pipe.
struct Paint {
    var isOn: Bool

    func good(_ text: String) -> String { code("32", text) }
    func bad(_ text: String) -> String { code("31", text) }
    func head(_ text: String) -> String { code("1", text) }

    private func code(_ code: String, _ text: String) -> String {
        isOn ? "\u{1B}[\(code)m\(text)\u{1B}[0m" : text
    }
}
