// SPDX-License-Identifier: Apache-2.0

// The doctor's findings are the problems that the daemon publishes, and those with the codes below,
// which need a look at this host or a probe of the network. Scripts match these codes, so they must
// never change. docs/monitoring.adoc lists them all.

import Control

/// The findings that make the doctor exit with status 1.
enum FaultCode: String, CaseIterable {
    case addressFloating = "address-floating"
    case addressLoopback = "address-loopback"
    case addressNone = "address-none"
    case addressOutdated = "address-outdated"
    case addressUnbindable = "address-unbindable"
    case addressUnknown = "address-unknown"
    case clockApart = "clock-apart"
    case clockTurned = "clock-turned"
    case configurationAdmission = "configuration-admission"
    case configurationCluster = "configuration-cluster"
    case configurationRenamed = "configuration-renamed"
    case configurationWrong = "configuration-wrong"
    case daemonForbidden = "daemon-forbidden"
    case daemonUnable = "daemon-unable"
    case daemonUnreachable = "daemon-unreachable"
    case firewall
    case keyChanged = "key-changed"
    case keyOutdated = "key-outdated"
    case keyOwner = "key-owner"
    case keyUnusable = "key-unusable"
    case lateLoop = "late-loop"
    case notReady = "not-ready"
    case processFiles = "process-files"
    case processSwappable = "process-swappable"
    case readyLeaderUnit = "ready-leader-unit"
    case readyUser = "ready-user"
    case removed
    case slowDisk = "slow-disk"
    case stateCopied = "state-copied"
    case stateGone = "state-gone"
    case stateHeld = "state-held"
    case stateOpen = "state-open"
    case stateUnreadable = "state-unreadable"
    case unitBadFence = "unit-bad-fence"
    case unitBothTargets = "unit-both-targets"
    case unitCompanion = "unit-companion"
    case unitEscapes = "unit-escapes"
    case unitGateOpen = "unit-gate-open"
    case unitMountOrder = "unit-mount-order"
    case unitNoGate = "unit-no-gate"
    case unitNoInstance = "unit-no-instance"
    case unitNotDemoted = "unit-not-demoted"
    case unitNotRunning = "unit-not-running"
    case unitOutside = "unit-outside"
    case unitRunFailed = "unit-run-failed"
    case unitSlowToStop = "unit-slow-to-stop"
    case unitStray = "unit-stray"
    case unitStuck = "unit-stuck"
    case unitTimerIdle = "unit-timer-idle"
    case unitTrigger = "unit-trigger"
    case unitTwoClusters = "unit-two-clusters"
    case unitVital = "unit-vital"
    case versionUnsupported = "version-unsupported"
    case wayBehind = "way-behind"
    case wayDeadAddress = "way-dead-address"
    case wayDeaf = "way-deaf"
    case wayLong = "way-long"
    case wayNarrow = "way-narrow"
    case wayParted = "way-parted"
    case waySilent = "way-silent"
}

/// The findings that are worth mentioning, but may be intended.
enum RemarkCode: String, CaseIterable {
    case addressAbsent = "address-absent"
    case addressDifferent = "address-different"
    case clockStoppable = "clock-stoppable"
    case clusterOtherKey = "cluster-other-key"
    case configurationBackslash = "configuration-backslash"
    case configurationHidden = "configuration-hidden"
    case configurationIgnored = "configuration-ignored"
    case configurationLabel = "configuration-label"
    case daemonNotEnabled = "daemon-not-enabled"
    case firewallPort = "firewall-port"
    case keyHidden = "key-hidden"
    case keyRotationUnfinished = "key-rotation-unfinished"
    case lateRenewal = "late-renewal"
    case lockHeldLong = "lock-held-long"
    case lockHolderNotFound = "lock-holder-not-found"
    case memoryNotLocked = "memory-not-locked"
    case processExpendable = "process-expendable"
    case processPrivileges = "process-privileges"
    case processRoot = "process-root"
    case readyProgramUnlisted = "ready-program-unlisted"
    case readyRecovering = "ready-recovering"
    case unitAddressApart = "unit-address-apart"
    case unitAlsoEnabled = "unit-also-enabled"
    case unitLinkOnly = "unit-link-only"
    case unitMount = "unit-mount"
    case unitNoFence = "unit-no-fence"
    case unitNoMainProcess = "unit-no-main-process"
    case unitNoRestart = "unit-no-restart"
    case unitNotEnabled = "unit-not-enabled"
    case unitNotFound = "unit-not-found"
    case unitOutside = "unit-outside"
    case unitStarting = "unit-starting"
    case unitStopping = "unit-stopping"
    case unitTimerDropsRun = "unit-timer-drops-run"
    case unitTimerRepeats = "unit-timer-repeats"
    case versionDaemon = "version-daemon"
    case versionMembers = "version-members"
    case wayLossy = "way-lossy"
}

extension Problem {
    static func fault(_ code: FaultCode, _ message: String, remedy: String) -> Problem {
        Problem(code: code.rawValue, isFault: true, message, remedy: remedy)
    }

    static func remark(_ code: RemarkCode, _ message: String, remedy: String) -> Problem {
        Problem(code: code.rawValue, isFault: false, message, remedy: remedy)
    }
}

extension [Problem] {
    mutating func addFault(_ code: FaultCode, _ message: String, remedy: String) {
        append(.fault(code, message, remedy: remedy))
    }

    mutating func addRemark(_ code: RemarkCode, _ message: String, remedy: String) {
        append(.remark(code, message, remedy: remedy))
    }
}
