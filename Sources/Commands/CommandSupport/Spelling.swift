// SPDX-License-Identifier: Apache-2.0

/// Finds the word that the user has probably mistyped; nil if none is similar enough.
package func nearest(to typed: String, among words: [String]) -> String? {
    let distances = words.map { (word: $0, distance: distance(typed.lowercased(), $0)) }
    guard let best = distances.min(by: { $0.distance < $1.distance }) else { return nil }
    return best.distance <= max(1, typed.count / 3) ? best.word : nil
}

/// The edit distance: how many letters must be deleted, inserted, changed or swapped.
private func distance(_ one: String, _ other: String) -> Int {
    let a = Array(one)
    let b = Array(other)
    var rows = [Array(0...b.count)]
    for i in 1..<(a.count + 1) {
        var row = [i]
        for j in 1..<(b.count + 1) {
            let isSame = a[i - 1] == b[j - 1]
            var best = min(
                rows[i - 1][j] + 1,
                row[j - 1] + 1,
                rows[i - 1][j - 1] + (isSame ? 0 : 1)
            )
            if i > 1, j > 1, a[i - 1] == b[j - 2], a[i - 2] == b[j - 1] {
                best = min(best, rows[i - 2][j - 2] + 1)
            }
            row.append(best)
        }
        rows.append(row)
    }
    return rows[a.count][b.count]
}
