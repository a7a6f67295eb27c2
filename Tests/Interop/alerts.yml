# SPDX-License-Identifier: Apache-2.0
#
# For `promtool test rules`: the series on which each alert of Packaging/monitoring fires, and those of a calm
# cluster, on which none does.
rule_files: [electd.rules.yml]
evaluation_interval: 10s

tests:
  - name: a calm cluster
    interval: 10s
    input_series:
      - { series: 'up{job="db",instance="a"}', values: 1x120 }
      - { series: 'up{job="db",instance="b"}', values: 1x120 }
      - { series: 'electd_build_info{job="db",instance="a",node="a"}', values: 1x120 }
      - { series: 'electd_build_info{job="db",instance="b",node="b"}', values: 1x120 }
      - { series: 'electd_has_leader{job="db",instance="a"}', values: 1x120 }
      - { series: 'electd_has_leader{job="db",instance="b"}', values: 1x120 }
      - { series: 'electd_is_leader{job="db",instance="a"}', values: 1x120 }
      - { series: 'electd_job_running{job="db",instance="a"}', values: 1x120 }
      - { series: 'electd_voters{job="db",instance="a"}', values: 3x120 }
      - { series: 'electd_voters_needed{job="db",instance="a"}', values: 2x120 }
      - { series: 'electd_voters_reachable{job="db",instance="a"}', values: 3x120 }
      - { series: 'electd_messages_sent_total{job="db",instance="a",from="a",to="b"}', values: 0+100x120 }
      - { series: 'electd_messages_sent_total{job="db",instance="b",from="b",to="a"}', values: 0+100x120 }
      - { series: 'electd_messages_received_total{job="db",instance="b",from="a",to="b"}', values: 0+99x120 }
      - { series: 'electd_messages_received_total{job="db",instance="a",from="b",to="a"}', values: 0+99x120 }
      - { series: 'electd_leader_changes_total{job="db",instance="a",reason="expired"}', values: 0x60 1x60 }
      - { series: 'electd_clock_seconds{job="db",instance="a"}', values: 500+10x120 }
      - { series: 'electd_clock_seconds{job="db",instance="b"}', values: 900+10.005x120 }
      - { series: 'electd_fsync_duration_seconds_bucket{job="db",instance="a",le="0.1"}', values: 0+1x120 }
      - { series: 'electd_fsync_duration_seconds_bucket{job="db",instance="a",le="+Inf"}', values: 0+1x120 }
      - { series: 'electd_units{job="db",instance="b",state="stray"}', values: 0x120 }
      - { series: 'electd_units{job="db",instance="b",state="unguarded"}', values: 0x120 }
      - { series: 'electd_ready{job="db",instance="b"}', values: 1x120 }
      - { series: 'electd_members_without_new_key{job="db",instance="b"}', values: 0x120 }
      - { series: 'electd_members_unwritable{job="db",instance="b"}', values: 0x60 1x3 0x56 }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 19m, exp_samples: [] }

  - name: everything is wrong
    interval: 10s
    input_series:
      - { series: 'up{job="db",instance="a"}', values: 1x120 }
      - { series: 'electd_build_info{job="db",instance="a",node="a"}', values: 1x120 }
      - { series: 'up{job="db",instance="b"}', values: 1x120 }
      - { series: 'electd_build_info{job="db",instance="b",node="b"}', values: 1x120 }
      - { series: 'electd_units{job="db",instance="a",state="missing"}', values: 1x120 }
      - { series: 'electd_units{job="db",instance="b",state="stray"}', values: 1x120 }
      - { series: 'electd_ready{job="db",instance="b"}', values: 0x120 }
      - { series: 'electd_members_unwritable{job="db",instance="b"}', values: 1x120 }
      - { series: 'up{job="db",instance="c"}', values: 1x60 0x60 }
      - { series: 'electd_build_info{job="db",instance="c",node="c"}', values: 1x60 _x60 }
      - { series: 'electd_has_leader{job="db",instance="a"}', values: 0x120 }
      - { series: 'electd_has_leader{job="db",instance="b"}', values: 0x120 }
      - { series: 'electd_is_leader{job="db",instance="a"}', values: 1x120 }
      - { series: 'electd_job_running{job="db",instance="a"}', values: 0x120 }
      - { series: 'electd_job_state{job="db",instance="a",state="failed"}', values: 1x120 }
      - { series: 'electd_voters{job="db",instance="a"}', values: 3x120 }
      - { series: 'electd_voters_needed{job="db",instance="a"}', values: 2x120 }
      - { series: 'electd_voters_reachable{job="db",instance="a"}', values: 2x120 }
      - { series: 'electd_messages_sent_total{job="db",instance="a",from="a",to="b"}', values: 0+100x120 }
      - { series: 'electd_messages_sent_total{job="db",instance="b",from="b",to="a"}', values: 0+100x120 }
      - { series: 'electd_messages_received_total{job="db",instance="b",from="a",to="b"}', values: 7x120 }
      - { series: 'electd_messages_received_total{job="db",instance="a",from="b",to="a"}', values: 0+99x120 }
      - { series: 'electd_leader_changes_total{job="db",instance="a",reason="expired"}', values: 0+1x120 }
      - { series: 'electd_clock_seconds{job="db",instance="a"}', values: 500+10x120 }
      - { series: 'electd_clock_seconds{job="db",instance="b"}', values: 900+10.03x120 }
      - { series: 'electd_fsync_duration_seconds_bucket{job="db",instance="a",le="0.1"}', values: 0x120 }
      - { series: 'electd_fsync_duration_seconds_bucket{job="db",instance="a",le="1"}', values: 0+1x120 }
      - { series: 'electd_fsync_duration_seconds_bucket{job="db",instance="a",le="+Inf"}', values: 0+1x120 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 19m
        exp_samples:
          - { labels: '{alertname="ElectdNoLeader"}', value: 1 }
          - { labels: '{alertname="ElectdHostDown"}', value: 1 }
          - { labels: '{alertname="ElectdQuorumAtMinimum"}', value: 1 }
          - { labels: '{alertname="ElectdLinkOneWay"}', value: 1 }
          - { labels: '{alertname="ElectdLeaderChangesOften"}', value: 1 }
          - { labels: '{alertname="ElectdSlowDisk"}', value: 1 }
          - { labels: '{alertname="ElectdClockRate"}', value: 1 }
          - { labels: '{alertname="ElectdJobNotRunning"}', value: 1 }
          - { labels: '{alertname="ElectdStrayUnit"}', value: 1 }
          - { labels: '{alertname="ElectdHostNotReady"}', value: 1 }
          - { labels: '{alertname="ElectdStateUnwritable"}', value: 1 }
      - expr: ALERTS{alertstate="firing",alertname="ElectdLinkOneWay"}
        eval_time: 19m
        exp_samples:
          - labels: 'ALERTS{alertstate="firing",alertname="ElectdLinkOneWay",job="db",from="a",to="b",severity="warning"}'
            value: 1

  - name: all daemons are dead, also hours later
    interval: 1m
    input_series:
      - { series: 'up{job="db",instance="a"}', values: 1x5 0x200 }
      - { series: 'electd_build_info{job="db",instance="a",cluster="one"}', values: 1x5 stale }
      - { series: 'electd_has_leader{job="db",instance="a"}', values: 1x5 stale }
      - { series: 'up{job="db",instance="b"}', values: 1x5 0x200 }
      - { series: 'electd_build_info{job="db",instance="b",cluster="one"}', values: 1x5 stale }
      - { series: 'electd_has_leader{job="db",instance="b"}', values: 1x5 stale }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - { labels: '{alertname="ElectdNoLeader"}', value: 1 }
          - { labels: '{alertname="ElectdHostDown"}', value: 2 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3h
        exp_samples:
          - { labels: '{alertname="ElectdNoLeader"}', value: 1 }
          - { labels: '{alertname="ElectdHostDown"}', value: 2 }

  - name: a cluster is no longer scraped
    interval: 1m
    input_series:
      - { series: 'up{job="db",instance="a"}', values: 1x5 stale }
      - { series: 'electd_build_info{job="db",instance="a",cluster="one"}', values: 1x5 stale }
      - { series: 'electd_has_leader{job="db",instance="a"}', values: 1x5 stale }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - { labels: '{alertname="ElectdNoLeader"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples: []

  - name: the textfile of a dead leader stays
    interval: 15s
    input_series:
      - { series: 'up{job="db",instance="a"}', values: 1x200 }
      - { series: 'electd_build_info{job="db",instance="a",cluster="one"}', values: 1x200 }
      - { series: 'electd_has_leader{job="db",instance="a"}', values: 1x200 }
      - { series: 'electd_clock_seconds{job="db",instance="a"}', values: 0+15x60 900x60 }
      - { series: 'up{job="db",instance="b"}', values: 1x200 }
      - { series: 'electd_build_info{job="db",instance="b",cluster="one"}', values: 1x200 }
      - { series: 'electd_has_leader{job="db",instance="b"}', values: 1x60 0x60 }
      - { series: 'electd_clock_seconds{job="db",instance="b"}', values: 0+15x120 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 17m30s
        exp_samples:
          - { labels: '{alertname="ElectdNoLeader"}', value: 1 }
          - { labels: '{alertname="ElectdHostDown"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 25m
        exp_samples:
          - { labels: '{alertname="ElectdNoLeader"}', value: 1 }
          - { labels: '{alertname="ElectdHostDown"}', value: 1 }

  - name: a textfile is written every 15.05 seconds
    interval: 15s
    input_series:
      - { series: 'up{job="db",instance="a"}', values: 1x200 }
      - { series: 'electd_build_info{job="db",instance="a",cluster="one"}', values: 1x200 }
      - { series: 'electd_has_leader{job="db",instance="a"}', values: 1x200 }
      - { series: 'node_textfile_scrape_error{job="db",instance="a"}', values: 0x120 }
      - { series: 'electd_clock_seconds{job="db",instance="a"}', values: 0+15x120 }
      - { series: 'up{job="db",instance="b"}', values: 1x200 }
      - { series: 'electd_build_info{job="db",instance="b",cluster="one"}', values: 1x200 }
      - { series: 'electd_has_leader{job="db",instance="b"}', values: 1x200 }
      - { series: 'node_textfile_scrape_error{job="db",instance="b"}', values: 0x120 }
      - { series: 'electd_clock_seconds{job="db",instance="b"}', values: 0+15.05x120 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 19m
        exp_samples: []

  - name: scrapes are two minutes apart
    interval: 2m
    input_series:
      - { series: 'up{job="db",instance="a"}', values: 1x200 }
      - { series: 'electd_build_info{job="db",instance="a",cluster="one"}', values: 1x200 }
      - { series: 'electd_has_leader{job="db",instance="a"}', values: 1x200 }
      - { series: 'electd_clock_seconds{job="db",instance="a"}', values: 0+120x10 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m50s
        exp_samples: []

  - name: a healthy cluster in the same job, with the same host names, hides nothing
    interval: 10s
    input_series:
      - { series: 'up{job="db",instance="a"}', values: 1x200 }
      - { series: 'electd_build_info{job="db",instance="a",cluster="one"}', values: 1x200 }
      - { series: 'up{job="db",instance="b"}', values: 1x200 }
      - { series: 'electd_build_info{job="db",instance="b",cluster="one"}', values: 1x200 }
      - { series: 'electd_has_leader{job="db",instance="a"}', values: 0x30 }
      - { series: 'electd_messages_sent_total{job="db",instance="a",from="a",to="b"}', values: 0+100x30 }
      - { series: 'electd_messages_received_total{job="db",instance="b",from="a",to="b"}', values: 7x30 }
      - { series: 'electd_messages_received_total{job="db",instance="a",from="b",to="a"}', values: 0+100x30 }
      - { series: 'up{job="db",instance="c"}', values: 1x200 }
      - { series: 'electd_build_info{job="db",instance="c",cluster="two"}', values: 1x200 }
      - { series: 'up{job="db",instance="d"}', values: 1x200 }
      - { series: 'electd_build_info{job="db",instance="d",cluster="two"}', values: 1x200 }
      - { series: 'electd_has_leader{job="db",instance="c"}', values: 1x200 }
      - { series: 'electd_messages_sent_total{job="db",instance="c",from="a",to="b"}', values: 0+100x30 }
      - { series: 'electd_messages_received_total{job="db",instance="d",from="a",to="b"}', values: 0+100x30 }
      - { series: 'electd_messages_received_total{job="db",instance="c",from="b",to="a"}', values: 0+100x30 }
    promql_expr_test:
      - expr: count by (alertname, cluster) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="ElectdNoLeader",cluster="one"}', value: 1 }
          - { labels: '{alertname="ElectdLinkOneWay",cluster="one"}', value: 1 }

  - name: the job does not follow the leader; another cluster never had a job
    interval: 1m
    input_series:
      - { series: 'up{job="db",instance="a"}', values: 1x200 }
      - { series: 'electd_build_info{job="db",instance="a",cluster="one"}', values: 1x200 }
      - { series: 'electd_has_leader{job="db",instance="a"}', values: 1x200 }
      - { series: 'electd_job_running{job="db",instance="a"}', values: 1x5 0x20 }
      - { series: 'electd_job_permanent{job="db",instance="a"}', values: 1x5 0x20 }
      - { series: 'up{job="db",instance="b"}', values: 1x200 }
      - { series: 'electd_build_info{job="db",instance="b",cluster="one"}', values: 1x200 }
      - { series: 'electd_is_leader{job="db",instance="b"}', values: 0x5 1x20 }
      - { series: 'electd_job_running{job="db",instance="b"}', values: 0x25 }
      - { series: 'electd_job_permanent{job="db",instance="b"}', values: 0x25 }
      - { series: 'up{job="db",instance="c"}', values: 1x200 }
      - { series: 'electd_build_info{job="db",instance="c",cluster="two"}', values: 1x200 }
      - { series: 'electd_has_leader{job="db",instance="c"}', values: 1x200 }
      - { series: 'electd_is_leader{job="db",instance="c"}', values: 1x25 }
      - { series: 'electd_job_running{job="db",instance="c"}', values: 0x25 }
      - { series: 'electd_job_permanent{job="db",instance="c"}', values: 0x25 }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="ElectdJobNotRunning",instance="b"}', value: 1 }

  - name: the end of a permanent job is an outage, but not that of a one-off run
    interval: 1m
    input_series:
      - { series: 'up{job="db",instance="cron"}', values: 1x20 }
      - { series: 'electd_build_info{job="db",instance="cron",cluster="cron"}', values: 1x20 }
      - { series: 'electd_has_leader{job="db",instance="cron"}', values: 1x20 }
      - { series: 'electd_is_leader{job="db",instance="cron"}', values: 1x20 }
      - { series: 'electd_job_running{job="db",instance="cron"}', values: 1x2 0x18 }
      - { series: 'electd_job_permanent{job="db",instance="cron"}', values: 0x20 }
      - { series: 'up{job="db",instance="app"}', values: 1x20 }
      - { series: 'electd_build_info{job="db",instance="app",cluster="app"}', values: 1x20 }
      - { series: 'electd_has_leader{job="db",instance="app"}', values: 1x20 }
      - { series: 'electd_is_leader{job="db",instance="app"}', values: 1x20 }
      - { series: 'electd_job_running{job="db",instance="app"}', values: 1x2 0x18 }
      - { series: 'electd_job_permanent{job="db",instance="app"}', values: 1x2 0x18 }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="ElectdJobNotRunning",instance="app"}', value: 1 }

  - name: a job that never ran has failed, one is off, and one is not installed on the leader
    interval: 1m
    input_series:
      - { series: 'up{job="db",instance="a"}', values: 1x20 }
      - { series: 'electd_build_info{job="db",instance="a",cluster="a"}', values: 1x20 }
      - { series: 'electd_has_leader{job="db",instance="a"}', values: 1x20 }
      - { series: 'electd_is_leader{job="db",instance="a"}', values: 1x20 }
      - { series: 'electd_job_running{job="db",instance="a"}', values: 0x20 }
      - { series: 'electd_job_state{job="db",instance="a",state="failed"}', values: 1x20 }
      - { series: 'up{job="db",instance="b"}', values: 1x20 }
      - { series: 'electd_build_info{job="db",instance="b",cluster="b"}', values: 1x20 }
      - { series: 'electd_has_leader{job="db",instance="b"}', values: 1x20 }
      - { series: 'electd_is_leader{job="db",instance="b"}', values: 1x20 }
      - { series: 'electd_job_running{job="db",instance="b"}', values: 1 0x19 }
      - { series: 'electd_job_state{job="db",instance="b",state="off"}', values: 0 1x19 }
      - { series: 'up{job="db",instance="c"}', values: 1x20 }
      - { series: 'electd_build_info{job="db",instance="c",cluster="c"}', values: 1x20 }
      - { series: 'electd_has_leader{job="db",instance="c"}', values: 1x20 }
      - { series: 'electd_is_leader{job="db",instance="c"}', values: 1x20 }
      - { series: 'electd_job_running{job="db",instance="c"}', values: 0x20 }
      - { series: 'electd_job_state{job="db",instance="c",state="absent"}', values: 1x20 }
      - { series: 'electd_members_without_job{job="db",instance="c"}', values: 1x20 }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="ElectdJobNotRunning",instance="a"}', value: 1 }
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="ElectdJobNotRunning",instance="a"}', value: 1 }
          - { labels: '{alertname="ElectdJobNotInstalled",instance="c"}', value: 1 }

  - name: a lock is held for a day, and then released
    interval: 1m
    input_series:
      - { series: 'up{job="db",instance="a"}', values: 1x60 }
      - { series: 'electd_build_info{job="db",instance="a",cluster="one"}', values: 1x60 }
      - { series: 'electd_has_leader{job="db",instance="a"}', values: 1x60 }
      - { series: 'electd_lock_held_seconds{job="db",instance="a",lock="upgrade",holder="b"}', values: 85800+60x20 stale }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname, lock, holder) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - { labels: '{alertname="ElectdLockHeldLong",lock="upgrade",holder="b"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 23m
        exp_samples: []

  - name: the holder of a lock is killed, and the lock is freed ten minutes later
    interval: 1m
    input_series:
      - { series: 'up{job="db",instance="a"}', values: 1x30 }
      - { series: 'electd_build_info{job="db",instance="a",cluster="one"}', values: 1x30 }
      - { series: 'electd_has_leader{job="db",instance="a"}', values: 1x30 }
      - { series: 'electd_locks_abandoned{job="db",instance="a"}', values: 0x4 1x9 0x15 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: []
      - expr: count by (alertname, instance, cluster) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="ElectdLockAbandoned",instance="a",cluster="one"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples: []

  - name: a unit is unguarded for twenty minutes, with a failed scrape, and another only for eight
    interval: 20s
    input_series:
      - { series: 'up{job="db",instance="a"}', values: 1x15 0 1x74 }
      - { series: 'electd_build_info{job="db",instance="a",cluster="one"}', values: 1x15 stale 1x74 }
      - { series: 'electd_units{job="db",instance="a",state="unguarded"}', values: 1x15 stale 1x43 0x30 }
      - { series: 'up{job="db",instance="b"}', values: 1x90 }
      - { series: 'electd_build_info{job="db",instance="b",cluster="one"}', values: 1x90 }
      - { series: 'electd_has_leader{job="db",instance="b"}', values: 1x90 }
      - { series: 'electd_units{job="db",instance="b",state="unguarded"}', values: 1x24 0x65 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m30s
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 10m30s
        exp_samples:
          - { labels: '{alertname="ElectdUnitUnguarded",instance="a"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 22m
        exp_samples: []

  - name: a change of the key is never finished
    interval: 1m
    input_series:
      - { series: 'up{job="db",instance="a"}', values: 1x200 }
      - { series: 'electd_build_info{job="db",instance="a",cluster="one"}', values: 1x200 }
      - { series: 'electd_has_leader{job="db",instance="a"}', values: 1x200 }
      - { series: 'electd_members_without_new_key{job="db",instance="a"}', values: 1x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 50m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - { labels: '{alertname="ElectdKeyChangeUnfinished"}', value: 1 }

  - name: the job fails on each leader in turn, with brief successes and scrapes that miss the leader
    interval: 20s
    input_series:
      - { series: 'up{job="db",instance="a"}', values: 1x90 }
      - { series: 'electd_build_info{job="db",instance="a",cluster="one"}', values: 1x90 }
      - { series: 'electd_has_leader{job="db",instance="a"}', values: 1x90 }
      - { series: 'electd_is_leader{job="db",instance="a"}', values: 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 }
      - { series: 'electd_job_running{job="db",instance="a"}', values: 1x2 0x8 1 0x7 1 0x13 1x9 }
      - { series: 'electd_job_permanent{job="db",instance="a"}', values: 1x2 0x8 1 0x7 1 0x13 1x9 }
      - { series: 'electd_voters{job="db",instance="a"}', values: 3x90 }
      - { series: 'electd_voters_needed{job="db",instance="a"}', values: 2x90 }
      - { series: 'electd_voters_reachable{job="db",instance="a"}', values: 2x35 3x9 }
      - { series: 'electd_members_without_job{job="db",instance="a"}', values: 1x35 0x9 }
      - { series: 'up{job="db",instance="b"}', values: 1x90 }
      - { series: 'electd_build_info{job="db",instance="b",cluster="one"}', values: 1x90 }
      - { series: 'electd_has_leader{job="db",instance="b"}', values: 1x90 }
      - { series: 'electd_is_leader{job="db",instance="b"}', values: 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 0 1 0 }
      - { series: 'electd_job_running{job="db",instance="b"}', values: 1x2 0x32 1x9 }
      - { series: 'electd_job_permanent{job="db",instance="b"}', values: 1x2 0x32 1x9 }
      - { series: 'electd_voters{job="db",instance="b"}', values: 3x90 }
      - { series: 'electd_voters_needed{job="db",instance="b"}', values: 2x90 }
      - { series: 'electd_voters_reachable{job="db",instance="b"}', values: 2x35 3x9 }
      - { series: 'electd_members_without_job{job="db",instance="b"}', values: 1x35 0x9 }
    promql_expr_test:
      # They fire without interruption.
      - expr: count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[2m]) >= 12)
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="ElectdJobNotRunning"}', value: 2 }
          - { labels: '{alertname="ElectdQuorumAtMinimum"}', value: 2 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - { labels: '{alertname="ElectdJobNotRunning"}', value: 2 }
          - { labels: '{alertname="ElectdQuorumAtMinimum"}', value: 2 }
          - { labels: '{alertname="ElectdJobNotInstalled"}', value: 2 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 13m30s
        exp_samples: []

  - name: brief recoveries hide no fault of a host
    interval: 10s
    input_series:
      - { series: 'up{job="db",instance="a"}', values: 1x90 }
      - { series: 'electd_build_info{job="db",instance="a",cluster="one"}', values: 1x90 }
      - { series: 'electd_has_leader{job="db",instance="a"}', values: 1x90 }
      - { series: 'electd_ready{job="db",instance="a"}', values: 0x20 1 0x20 1x20 }
      - { series: 'electd_units{job="db",instance="a",state="stray"}', values: 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 1 1 0 0x20 }
      - { series: 'up{job="db",instance="b"}', values: 1 0x2 1 0x2 1 0x2 1 0x2 1 0x2 1 0x2 1 0x2 1 0x2 1 0x2 1 0x2 1x20 }
      - { series: 'electd_build_info{job="db",instance="b",cluster="one"}', values: 1 stale _x2 1 stale _x2 1 stale _x2 1 stale _x2 1 stale _x2 1 stale _x2 1 stale _x2 1 stale _x2 1 stale _x2 1 stale _x2 1x20 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - { labels: '{alertname="ElectdHostNotReady"}', value: 1 }
          - { labels: '{alertname="ElectdStrayUnit"}', value: 1 }
          - { labels: '{alertname="ElectdHostDown"}', value: 1 }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m30s
        exp_samples: []

  - name: short faults stay silent
    interval: 10s
    input_series:
      - { series: 'up{job="db",instance="a"}', values: 1x90 }
      - { series: 'electd_build_info{job="db",instance="a",cluster="one"}', values: 1x90 }
      - { series: 'electd_has_leader{job="db",instance="a"}', values: 1x90 }
      - { series: 'electd_is_leader{job="db",instance="a"}', values: 1x90 }
      - { series: 'electd_job_running{job="db",instance="a"}', values: 1x40 0x5 1x44 }
      - { series: 'electd_ready{job="db",instance="a"}', values: 1x40 0x27 1x22 }
      - { series: 'electd_units{job="db",instance="a",state="stray"}', values: 0x40 9x2 0x47 }
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[15m])
        eval_time: 15m
        exp_samples: []

  - name: a failed scrape does not delay the reminder of a key change
    interval: 1m
    input_series:
      - { series: 'up{job="db",instance="a"}', values: 1x30 0 1x40 }
      - { series: 'electd_build_info{job="db",instance="a",cluster="one"}', values: 1x30 stale 1x40 }
      - { series: 'electd_has_leader{job="db",instance="a"}', values: 1x30 stale 1x40 }
      - { series: 'electd_members_without_new_key{job="db",instance="a"}', values: 1x30 stale 1x40 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - { labels: '{alertname="ElectdKeyChangeUnfinished"}', value: 1 }

  - name: an alert about the leader keeps the labels of its target
    interval: 1m
    input_series:
      - { series: 'up{job="db",instance="a"}', values: 1x90 }
      - { series: 'electd_build_info{job="db",instance="a",cluster="one"}', values: 1x90 }
      - { series: 'electd_has_leader{job="db",instance="a"}', values: 1x90 }
      - { series: 'electd_is_leader{job="db",instance="a",team="x"}', values: 1x9 }
      - { series: 'electd_job_running{job="db",instance="a",team="x"}', values: 1 0x8 }
      - { series: 'electd_job_permanent{job="db",instance="a",team="x"}', values: 1 0x8 }
    promql_expr_test:
      - expr: count by (instance, team) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - { labels: '{instance="a",team="x"}', value: 1 }
