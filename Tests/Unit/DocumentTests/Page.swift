// SPDX-License-Identifier: Apache-2.0

import Foundation
import Testing

/// A page of the manual, a guide, or another text of the project that describes the code.
struct Page {
    static let root = URL(filePath: #filePath).appending(path: "../../../..").standardized

    let lines: [String]

    init(_ path: String) throws {
        let text = try String(contentsOf: Self.root.appending(path: path), encoding: .utf8)
        self.init(lines: text.components(separatedBy: "\n"))
    }

    private init(lines: some Sequence<String>) {
        self.lines = Array(lines)
    }

    /// The part below a heading such as `== SIGNALS`, with its subsections.
    func section(_ heading: String) throws -> Page {
        let begin = try #require(lines.firstIndex(of: heading), "no heading '\(heading)'")
        let level = heading.prefix { $0 == "=" }
        return Page(
            lines: lines[(begin + 1)...].prefix {
                !$0.hasPrefix("== ") && !$0.hasPrefix("\(level) ")
            }
        )
    }

    /// The part between the comments `// begin NAME` and `// end NAME`.
    func part(_ name: String) throws -> Page {
        let begin = try #require(lines.firstIndex(of: "// begin \(name)"), "no part '\(name)'")
        let end = try #require(lines.firstIndex(of: "// end \(name)"))
        return Page(lines: lines[(begin + 1)..<end])
    }

    /// The cells of each row of a table, without the marks of code. A row must be on one line.
    var rows: [[String]] {
        lines.filter { $0.hasPrefix("|") && $0 != "|===" }.map {
            $0.dropFirst().filter { $0 != "`" }.components(separatedBy: " |")
        }
    }

    /// The first cells of the named tables.
    func keys(of tables: String...) throws -> Set<String> {
        Set(try tables.flatMap { try part($0).rows.map { $0[0] } })
    }

    /// The terms of a list. The line "`SIGTERM`, `SIGINT`::" has two.
    var terms: Set<String> {
        Set(
            lines.filter { $0.hasSuffix("::") }.flatMap {
                $0.dropLast(2).filter { $0 != "`" }.components(separatedBy: ", ")
            }
        )
    }

    /// The paragraph that follows the term that begins with this text.
    func entry(_ beginning: String) throws -> String {
        let begin = lines.firstIndex { $0.hasPrefix("`\(beginning)") && $0.hasSuffix("::") }
        let entry = lines[try #require(begin, "no entry '\(beginning)'")...]
        return entry.prefix { !$0.isEmpty }.joined(separator: " ")
    }
}

/// Expects that a page lists exactly what the code has.
func expectSame<Item>(
    page: Set<Item>,
    code: some Sequence<Item>,
    _ what: Comment? = nil,
    sourceLocation: SourceLocation = #_sourceLocation
) {
    let onlyInPage = page.subtracting(code)
    let onlyInCode = Set(code).subtracting(page)
    #expect(onlyInPage.isEmpty, what, sourceLocation: sourceLocation)
    #expect(onlyInCode.isEmpty, what, sourceLocation: sourceLocation)
}

/// The name of a case as the documents write it: `canvassReply` is "canvass reply".
func words(_ value: some Any) -> String {
    let name = String(reflecting: value).split(separator: ".").last ?? ""
    return name.map { $0.isUppercase || $0.isNumber ? " \($0.lowercased())" : "\($0)" }.joined()
}
