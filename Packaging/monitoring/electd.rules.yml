# SPDX-License-Identifier: Apache-2.0
#
# Alerts for Prometheus. Each host's electd-http, or its textfile, is one target; `instance` names it.
# `make test-outside` checks this file with promtool, and lets a Prometheus fire the alerts.
#
# A single good sample restarts the timer of `for`, so a crash loop could hide a fault forever. Several alerts
# therefore also count a fault as present while most recent samples show it. Their window is at least twice as long
# as `for`, so that one short fault stays silent.
groups:
  - name: electd
    rules:
      # One series for each host, with its cluster: 1 if electd answers, otherwise 0. A dead electd has no metrics,
      # so its host is remembered for a week, or for an hour if it is no longer a target. A textfile that has not
      # changed for 90 seconds counts as dead.
      - record: instance:electd_up
        expr: |
          group by (job, instance, cluster) (electd_build_info) unless on (job, instance) (
            electd_clock_seconds == electd_clock_seconds offset 90s
              and timestamp(electd_clock_seconds) > time() - 90
          )
          or on (job, instance) 0 * topk by (job, instance) (1, group by (job, instance, cluster) (
            last_over_time(electd_build_info[1w]) and on (job, instance) last_over_time(up[1h])
          ))

      # Some faults are reported only by the leader, and a failing job keeps the leadership moving. Their alerts judge
      # the whole cluster, and fire for each host that has recently led with the fault, so a move restarts no timer.
      - record: leader:electd_up
        expr: (electd_is_leader == 1) * on (job, instance) group_left (cluster) (instance:electd_up == 1)

      - alert: ElectdNoLeader
        expr: |
          group by (job, cluster) (instance:electd_up) unless
            group by (job, cluster) (instance:electd_up == 1 and on (job, instance) electd_has_leader == 1)
        for: 10s
        labels:
          severity: critical
        annotations:
          summary: The cluster {{ $labels.cluster }} has no leader
          description: >-
            No host answers and knows a leader, or Prometheus can reach none of the hosts.
            See 'There is no leader' in electd-troubleshooting(7).

      - alert: ElectdHostDown
        expr: up and on (job, instance) (instance:electd_up == 0 or avg_over_time(instance:electd_up[2m]) < 0.5)
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: electd on {{ $labels.instance }} does not answer
          description: >-
            Run 'systemctl status electd electd-http' there.
            See 'A host is down' in electd-troubleshooting(7).

      - record: leader:electd_quorum_at_minimum
        expr: |
          leader:electd_up and on (job, instance) (electd_voters_reachable <= electd_voters_needed and electd_voters > 1)
            or 0 * leader:electd_up

      - record: cluster:electd_quorum_at_minimum
        expr: max by (job, cluster) (leader:electd_quorum_at_minimum)

      - alert: ElectdQuorumAtMinimum
        expr: |
          max_over_time(leader:electd_quorum_at_minimum[5m]) == 1 and on (job, cluster) (
            cluster:electd_quorum_at_minimum == 1 or avg_over_time(cluster:electd_quorum_at_minimum[2m]) > 0.5
          )
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: The cluster cannot lose another voter
          description: >-
            A majority needs all the voters that answer the leader, so the next failure stops the job. 'electctl
            status' names the voters that are down, or cannot store a vote.
            See 'A host is down' in electd-troubleshooting(7).

      # A link is a pair of hosts in one direction: messages leave one host and arrive at the other.
      - record: link:electd_messages_received:rate1m
        expr: |
          sum by (job, cluster, from, to) (
            rate(electd_messages_received_total[1m]) * on (job, instance) group_left (cluster) (instance:electd_up == 1)
          )

      - alert: ElectdLinkOneWay
        expr: |
          sum by (job, cluster, from, to) (
            rate(electd_messages_sent_total[1m]) * on (job, instance) group_left (cluster) instance:electd_up
          ) > 0.5
            and link:electd_messages_received:rate1m == 0
            and ignoring (other) label_replace(label_replace(label_replace(
              link:electd_messages_received:rate1m > 0,
              "other", "$1", "from", "(.*)"), "from", "$1", "to", "(.*)"), "to", "$1", "other", "(.*)")
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: No message from {{ $labels.from }} arrives at {{ $labels.to }}
          description: >-
            The other direction works. Check firewalls and routes between the two hosts.
            See 'A network path is broken' in electd-troubleshooting(7).

      - alert: ElectdLeaderChangesOften
        expr: |
          max by (job, cluster) (
            instance:electd_up * on (job, instance) group_left ()
              sum by (job, instance) (increase(electd_leader_changes_total[15m]))
          ) > 3
        labels:
          severity: warning
        annotations:
          summary: The leader changed {{ $value | printf "%.0f" }} times in 15 minutes
          description: >-
            'electctl history' gives the reasons, and 'electctl timing' the slowest times.
            See 'The leader changes too often' in electd-troubleshooting(7).

      - alert: ElectdSlowDisk
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(electd_fsync_duration_seconds_bucket[15m]))) > 0.25
        labels:
          severity: warning
        annotations:
          summary: The disk of {{ $labels.instance }} is slow
          description: >-
            The slowest 1 % of electd's writes take {{ $value | humanizeDuration }} or more. Elections wait for them.
            See 'A disk is slow' in electd-troubleshooting(7).

      # Leases are safe while the rate of each clock is right within 10 %. Long before that, something is wrong.
      # A textfile is left out, because its age at the scrape is unknown.
      - record: instance:electd_clock:deriv10m
        expr: |
          (instance:electd_up == 1) * on (job, instance) group_left () (
            deriv(electd_clock_seconds[10m])
              and count_over_time(electd_clock_seconds[10m]) > 10 and resets(electd_clock_seconds[10m]) == 0
              unless on (job, instance) node_textfile_scrape_error
          )

      - alert: ElectdClockRate
        expr: |
          max by (job, cluster) (instance:electd_clock:deriv10m)
            - min by (job, cluster) (instance:electd_clock:deriv10m) > 0.001
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: The clocks of two hosts run at different rates
          description: >-
            They differ by {{ $value | humanizePercentage }}. Above 10 % two hosts could lead at once.
            See 'Clocks run at different rates' in electd-troubleshooting(7).

      # Without units, the cluster has a job if a permanent one ran during the last week.
      - record: leader:electd_job_down
        expr: |
          leader:electd_up and on (job, instance) electd_job_running == 0 and on (job, instance) (
            instance:electd_up == 1 and on (job, cluster) (
              instance:electd_up and on (job, instance) (
                electd_job_state{state=~"starting|stopping|failed|stopped"} == 1
                  or electd_job_state{state="unknown"} == 1 and on (job, instance) electd_is_leader == 1
                  or max_over_time(electd_job_permanent[1w]) == 1
              )
            )
          ) unless on (job, instance) electd_job_state{state="off"} == 1
          or 0 * leader:electd_up

      - record: cluster:electd_job_down
        expr: max by (job, cluster) (leader:electd_job_down)

      - alert: ElectdJobNotRunning
        expr: |
          max_over_time(leader:electd_job_down[5m]) == 1 and on (job, cluster) (
            cluster:electd_job_down == 1 or avg_over_time(cluster:electd_job_down[2m]) > 0.5
          )
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The job is down, and did not run while {{ $labels.instance }} was the leader
          description: >-
            The first line of 'electctl status' says why, on any host.
            See 'The job does not run' in electd-troubleshooting(7).

      - record: leader:electd_members_without_job
        expr: leader:electd_up * on (job, instance) group_left () electd_members_without_job

      - alert: ElectdJobNotInstalled
        expr: |
          max_over_time(leader:electd_members_without_job[15m]) > 0
            and on (job, cluster) max_over_time(leader:electd_members_without_job[1m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} hosts may lead, and lack the job"
          description: >-
            'electctl status' names them. Check that the job's services do not run there unattached.
            See 'A host lacks the job' in electd-troubleshooting(7).

      - record: instance:electd_has_stray_unit
        expr: electd_units{state="stray"} > bool 0

      - alert: ElectdStrayUnit
        expr: |
          (electd_units{state="stray"} > 0 or avg_over_time(instance:electd_has_stray_unit[2m]) > 0.5)
            and on (job, instance) instance:electd_up == 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: A unit runs on {{ $labels.instance }} that must not run there
          description: >-
            The job may run on two hosts. 'electctl doctor' names the unit there.
            See 'The job runs on two hosts' in electd-troubleshooting(7).

      - alert: ElectdUnitUnguarded
        expr: |
          max_over_time(electd_units{state="unguarded"}[1m]) > 0
            and on (job, instance) max_over_time(instance:electd_up[1m]) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: electd on {{ $labels.instance }} cannot keep a unit to one host
          description: >-
            The job may run on several hosts, for example after a misspelt Wants= line, or because a script starts a
            container. 'electctl doctor' there names the unit, and says how to correct it.
            See 'The job runs on two hosts' in electd-troubleshooting(7).

      - alert: ElectdHostNotReady
        expr: |
          (electd_ready == 0 or min_over_time(electd_ready[1m]) == 0 and avg_over_time(electd_ready[10m]) < 0.5)
            and on (job, instance) instance:electd_up == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is not ready to do the leader's work"
          description: >-
            'electctl status' gives the reason there.
            See 'A host is not ready' in electd-troubleshooting(7).

      - alert: ElectdStateUnwritable
        expr: |
          max by (job, cluster) (
            last_over_time(electd_members_unwritable[1m]) * on (job, instance) group_left (cluster) (instance:electd_up == 1)
          ) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: A member cannot store its state, so the next election may fail
          description: >-
            'electctl status' names the member. Repair it before you restart electd on any host.
            See 'A disk is full or fails' in electd-troubleshooting(7).

      - alert: ElectdKeyChangeUnfinished
        expr: |
          last_over_time(electd_members_without_new_key[5m]) > 0
            and on (job, instance) max_over_time(instance:electd_up[5m]) == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: A change of the cluster key is not finished, so the old key is still valid
          description: >-
            'electctl status' on {{ $labels.instance }} names the hosts that lack the new key.
            See 'Change the cluster key' in electd-operations(7).

      - alert: ElectdLockHeldLong
        expr: |
          max by (job, cluster, lock, holder) (
            last_over_time(electd_lock_held_seconds[1m]) * on (job, instance) group_left (cluster) (instance:electd_up == 1)
          ) > 86400
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.holder }} has held the lock {{ $labels.lock }} for more than a day"
          description: >-
            Other hosts may be waiting for it. If its work has ended, free it with 'electctl unlock'.
            See 'A lock is not released' in electd-troubleshooting(7).

      - alert: ElectdLockAbandoned
        expr: (electd_locks_abandoned > 0) * on (job, instance) group_left (cluster) (instance:electd_up == 1)
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: A lock on {{ $labels.instance }} is still held although its holder is gone
          description: >-
            Other hosts cannot take it. 'electctl status' on that host names the lock, and says how to free it.
            See 'A lock is not released' in electd-troubleshooting(7).
