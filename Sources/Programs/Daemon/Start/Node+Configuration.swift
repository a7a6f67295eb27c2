// SPDX-License-Identifier: Apache-2.0

import Config
import Control
import Election
import Linux

extension Node {
    /// Warns about configuration lines that the cluster's agreed values override, once after each
    /// start and reload. It waits for a leader, because the decree on disk may be outdated.
    func reportIgnoredLines() {
        guard let file = settings.configurationToCompare,
            publisher.published.standing != .unsure
        else { return }
        let status = status(at: .now())
        guard status.members.contains(where: { $0.name == name }) else { return }
        settings.configurationToCompare = nil
        for line in file.ignoredLines(in: status) { warn("\(line.message); \(line.remedy)") }
    }
}
