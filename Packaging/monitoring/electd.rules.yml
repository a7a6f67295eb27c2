# SPDX-License-Identifier: Apache-2.0
#
# Alerts for Prometheus. Each host's electd-http, or its textfile, is one target; `instance` names it.
# `make test-outside` checks this file with promtool, and lets a Prometheus fire the alerts.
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

      - alert: ElectdNoLeader
        expr: |
          group by (job, cluster) (instance:electd_up) unless
            group by (job, cluster) (instance:electd_up == 1 and on (job, instance) electd_has_leader == 1)
        for: 10s
        labels:
          severity: critical
        annotations:
          summary: The cluster {{ $labels.cluster }} has no leader
          description: No host answers and knows a leader. Run 'electctl doctor' on a host.

      - alert: ElectdHostDown
        expr: up and on (job, instance) instance:electd_up == 0
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: electd on {{ $labels.instance }} does not answer
          description: Run 'systemctl status electd electd-http' there.

      - alert: ElectdQuorumAtMinimum
        expr: |
          electd_voters_reachable <= electd_voters_needed and electd_voters > 1 and electd_is_leader == 1
            and on (job, instance) instance:electd_up == 1
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: The cluster cannot lose another voter
          description: >-
            {{ $value }} voters answer {{ $labels.instance }}, and a majority needs all of them.
            'electctl members' lists the voters that are down.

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
          description: The other direction works. Check firewalls and routes between the two hosts.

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
          description: "'electctl history' gives the reasons, and 'electctl timing' the slowest times."

      - alert: ElectdSlowDisk
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(electd_fsync_duration_seconds_bucket[15m]))) > 0.25
        labels:
          severity: warning
        annotations:
          summary: The disk of {{ $labels.instance }} is slow
          description: Writes of electd's state take {{ $value | humanizeDuration }}. Elections wait for them.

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
            They differ by {{ $value | humanizePercentage }}. Above 10 % two hosts could lead at once. Run
            'electctl doctor', and check the time daemons and the clock source of virtual machines.

      # Without units, the cluster has a job if a permanent one ran during the last week. Up to release 0.4.0, any
      # run counts as permanent. Release 0.2.0 has no state, only missing units.
      - alert: ElectdJobNotRunning
        expr: |
          electd_is_leader == 1 and electd_job_running == 0 and on (job, instance) (
            instance:electd_up == 1 and on (job, cluster) (
              instance:electd_up and on (job, instance) (
                electd_job_state{state=~"starting|stopping|failed|stopped"} == 1
                  or electd_job_state{state="unknown"} == 1 and on (job, instance) electd_is_leader == 1
                  or electd_units{state="missing"} > 0
                  or (max_over_time(electd_job_permanent[1w]) or max_over_time(electd_job_running[1w])) == 1
              )
            )
          ) unless on (job, instance) electd_job_state{state="off"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} leads, and the leader's job does not run there"
          description: The first line of 'electctl status' says why, on any host.

      - alert: ElectdJobNotInstalled
        expr: |
          electd_members_without_job > 0 and electd_is_leader == 1 and on (job, instance) instance:electd_up == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} hosts may lead, and lack the job"
          description: "'electctl status' names them."

      - alert: ElectdStrayUnit
        expr: electd_units{state="stray"} > 0 and on (job, instance) instance:electd_up == 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: A unit runs on {{ $labels.instance }} that must not run there
          description: The job may run on two hosts. 'electctl doctor' names the unit there.

      - alert: ElectdHostNotReady
        expr: electd_ready == 0 and on (job, instance) instance:electd_up == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is not ready to do the leader's work"
          description: "'electctl status' gives the reason there."

      - alert: ElectdKeyChangeUnfinished
        expr: electd_members_without_new_key > 0 and on (job, instance) instance:electd_up == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: A change of the cluster key is not finished, so the old key is still valid
          description: "'electctl status' on {{ $labels.instance }} names the hosts that lack the new key."
