// SPDX-License-Identifier: Apache-2.0

package import JobTypes

/// The services to kill if a demotion fails or is late. A killed service restarts as a replica, so
/// the kill undoes a promotion as surely as its demotion would.
package struct Fence: Equatable {
    /// The services of `Fence=`, which count for every promotion.
    package var named: [UnitName] = []
    /// The default: for each promotion, the services that it names in `PartOf=`.
    package var implied: [UnitName: [UnitName]] = [:]

    package init(named: [UnitName] = [], implied: [UnitName: [UnitName]] = [:]) {
        self.named = named
        self.implied = implied
    }

    package func covers(_ promotion: UnitName) -> Bool { !services(of: [promotion]).isEmpty }

    /// The services whose end undoes these promotions.
    package func services(of promotions: [UnitName]) -> [UnitName] {
        Set(promotions.flatMap { named + implied[$0, default: []] }).sorted()
    }
}

/// Each line has a service, followed by its promotion unless it counts for all of them.
extension Fence: FileContents {
    package init(text: String) {
        self.init()
        for words in text.split(separator: "\n").map({ [UnitName](text: String($0)) }) {
            if words.count == 1 { named += words }
            for promotion in words.dropFirst() { implied[promotion, default: []].append(words[0]) }
        }
    }

    package var text: String {
        let pairs: [String] = implied.flatMap { promotion, services in
            services.map { "\($0) \(promotion)" }
        }
        return (named.map(\.text) + pairs.sorted()).text
    }
}

extension UnitSet {
    /// The leader's promotions. A template is left out, because only its instances run.
    var promotions: [UnitName] { leader.units.filter { self[$0].isPromotion && !$0.isTemplate } }

    /// The services that a promotion names in `PartOf=`, and that run on every host.
    func promotedServices(of promotion: UnitName) -> [UnitName] {
        self[promotion].partOf.filter { $0.isService && !leader.units.contains($0) }.sorted()
    }

    /// The fence of each promotion if `Fence=` is not set. electd cannot tell which of several
    /// services is the primary, so a promotion has a fence only if all of them can be killed.
    var impliedFences: [UnitName: [UnitName]] {
        var fences: [UnitName: [UnitName]] = [:]
        for promotion in promotions {
            let services: [UnitName] = promotedServices(of: promotion)
            if !services.isEmpty, services.allSatisfy(mayKillUnasked) {
                fences[promotion] = services
            }
        }
        return fences
    }

    /// Whether killing the service ends its work, and systemd then starts it again. The containers
    /// of an engine would outlive the kill, and the loss of a tunnel could cut the host off.
    private func mayKillUnasked(_ service: UnitName) -> Bool {
        let facts: UnitFacts = self[service]
        let isEngine: Bool = (EscapingCommand.engines + ["containerd"]).contains(service.prefix)
        return fault(ofFence: service) == nil && !isVital(service, isChosen: false)
            && facts.restartsAfterKill
            && facts.cgroupEscapeCause == nil && !isEngine
    }

    /// Why killing this unit cannot serve as a fence; nil if it can.
    func fault(ofFence unit: UnitName) -> String? {
        if self[unit].load != .loaded { return "is \(self[unit].load)" }
        if isVital(unit) { return "is needed by this host" }
        return self[unit].isOneshot ? "has no process of its own" : nil
    }
}
