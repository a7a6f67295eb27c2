// SPDX-License-Identifier: Apache-2.0

import ElectTypes
import JobRules

extension World {
    /// Called when the dependency has got a job, or is restarted automatically.
    mutating func passOn(_ job: QueuedJob, on host: Int) {
        let service = hosts[host].machine[JobSetup.service]
        guard setup.definition.relation?.passesStopsOn == true,
            job == .stop
                || (job == .restart && service.sub == .running && service.queuedJob != .stop)
        else { return }
        request(job, of: JobSetup.service, on: host)
    }

    /// Returns false if the start of the service must wait, or has failed for lack of the dependency.
    mutating func isDependencyMet(on host: Int) -> Bool {
        guard let relation = setup.definition.relation else { return true }
        let machine = hosts[host].machine
        let service = JobSetup.service
        if relation.startsDependency, !machine.hasPulledDependency {
            request(.start, of: JobSetup.dependency, on: host)
        }
        let dependency = machine[JobSetup.dependency]
        machine.hasPulledDependency = dependency.queuedJob != nil
        if dependency.queuedJob == nil, dependency.active == .active || !relation.needsDependency {
            return true
        }
        if !machine[service].isDown {
            machine[service].active = .inactive
            machine[service].sub = .dead
        }
        if machine[service].queuedJob != .start { machine.queue(.start, for: service) }
        if dependency.queuedJob == nil {
            machine[service].queuedJob = nil
            machine.endJob(of: service, result: .dependency)
        } else {
            machine.dueAt[service] = now + Self.second / 20
        }
        return false
    }
}
