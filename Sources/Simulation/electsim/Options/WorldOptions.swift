// SPDX-License-Identifier: Apache-2.0

import ArgumentParser
import Glibc
import Linux
package import Simulator

extension Profile: ExpressibleByArgument {}

extension Selection: ExpressibleByArgument {
    package init?(argument: String) { self.init(argument) }
}

struct WorldOptions: ParsableArguments {
    @Option(help: "Hosts that found the cluster; each seed chooses by default.")
    var nodes: Int?

    @Option(
        help: """
            calm: no faults; swarm: a random part of the faults; storm: all of them; session: over \
            real sessions; clones: copied disks must be noticed; slewed: clocks that are slewed; \
            ready: readiness changes; passing: hosts come and go; jobs: units and their faults; far: \
            slow disks and far hosts; sick: one host has the same fault again and again; canary: \
            hosts forget promises, so seeds must fail.
            """
    )
    var profile: Profile = .swarm

    @Option(
        name: .customLong("plan"),
        help: ArgumentHelp("Use a plan that 'replay --save' has written.", valueName: "file")
    )
    var planPath: String?

    @Option(
        help: ArgumentHelp(
            "Let only these faults happen, as crash.1,loss.4-6; or none.",
            valueName: "list"
        )
    )
    var only: Selection?

    @Option(
        help: ArgumentHelp(
            "How long faults may happen; each seed chooses by default.",
            valueName: "milliseconds"
        )
    )
    var safety: Int?

    func validate() throws {
        if let nodes, !(1...15).contains(nodes) {
            throw ValidationError("--nodes must be from 1 to 15")
        }
        if planPath != nil, profile != .swarm {
            throw ValidationError("a plan names its own profile, so leave out --profile")
        }
        if let safety, !(1...1_000_000).contains(safety) {
            throw ValidationError("--safety must be from 1 to 1000000")
        }
    }

    func plan(_ seed: UInt64) throws -> Plan {
        guard let planPath else {
            return Plan(seed: seed, nodes: nodes, profile: profile, only: only, safety: safety)
        }
        let saved: Plan
        do {
            let text = String(decoding: try File.contents(planPath, limit: 1 << 16), as: UTF8.self)
            saved = try Plan(seed: seed, file: PlanFile(path: planPath, text: text))
        } catch let mistake as PlanFile.Mistake {
            throw Failure("\(planPath): \(mistake.message)")
        } catch {
            throw Failure("\(error)")
        }
        if let nodes, nodes > saved.founders {
            throw ValidationError("--nodes must be at most \(saved.founders) with this plan")
        }
        return saved.reduced(nodes: nodes, only: only, safety: safety)
    }
}
