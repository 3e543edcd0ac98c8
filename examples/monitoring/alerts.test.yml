# Tests of the rules: promtool test rules alerts.test.yml
#
# A series has a sample every 30 s. `1x19` is 20 samples, which is 10 minutes. `_x20` is 10 minutes without one. `stale` ends a series, as
# a failed scrape does. Each check lists all alerts that fire at its time.
rule_files: [alerts.yml]
evaluation_interval: 30s
tests:
  - name: the majority dies, then the last node, and all come back
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a"}', values: 1x3 0x145 1x9 }
      - { series: 'up{job="shop", instance="c"}', values: 1x9 0x139 1x9 }
      - { series: 'raft_has_leader{job="shop", instance="a", namespace="/a"}', values: 1x3 stale _x145 1x9 }
      - { series: 'raft_has_leader{job="shop", instance="c", namespace="/a"}', values: 1x3 0x5 stale _x139 1x9 }
    promql_expr_test:
      - { eval_time: 2m, expr: &firing 'sum without (alertstate, severity) (ALERTS{alertstate="firing"})', exp_samples: [] }
      - eval_time: 3m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftNoLeader", job="shop", namespace="/a"}', value: 1 }
      - eval_time: 5m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftNoLeader", job="shop", namespace="/a"}', value: 1 }
      - eval_time: 74m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftNoLeader", job="shop", namespace="/a"}', value: 1 }
      - { eval_time: 75m, expr: *firing, exp_samples: [] }

  - name: all targets vanish while staging is well, which fires for an hour
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a"}', values: 1x9 stale }
      - { series: 'raft_has_leader{job="shop", instance="a", namespace="/a"}', values: 1x9 stale }
      - { series: 'up{job="staging", instance="a"}', values: 1x140 }
      - { series: 'raft_has_leader{job="staging", instance="a", namespace="/a"}', values: 1x140 }
    promql_expr_test:
      - eval_time: 6m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftNoLeader", job="shop", namespace="/a"}', value: 1 }
      - eval_time: 60m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftNoLeader", job="shop", namespace="/a"}', value: 1 }
      - { eval_time: 66m, expr: *firing, exp_samples: [] }

  - name: a namespace is deleted, and then its node goes down
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a"}', values: 1x11 0x20 }
      - { series: 'raft_has_leader{job="shop", instance="a", namespace="/a"}', values: 1x9 stale }
    promql_expr_test:
      - { eval_time: 15m, expr: 'count_over_time(ALERTS{alertstate="firing"}[15m])', exp_samples: [] }

  - name: the majority dies, then the last node, and all come back, in Kubernetes
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a", namespace="prod"}', values: 1x3 0x145 1x9 }
      - { series: 'up{job="shop", instance="c", namespace="prod"}', values: 1x9 0x139 1x9 }
      - { series: 'raft_has_leader{job="shop", instance="a", namespace="prod", exported_namespace="/a"}', values: 1x3 stale _x145 1x9 }
      - { series: 'raft_has_leader{job="shop", instance="c", namespace="prod", exported_namespace="/a"}', values: 1x3 0x5 stale _x139 1x9 }
    promql_expr_test:
      - { eval_time: 2m, expr: *firing, exp_samples: [] }
      - eval_time: 3m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftNoLeader", job="shop", namespace="prod", exported_namespace="/a"}', value: 1 }
      - eval_time: 5m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftNoLeader", job="shop", namespace="prod", exported_namespace="/a"}', value: 1 }
      - eval_time: 74m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftNoLeader", job="shop", namespace="prod", exported_namespace="/a"}', value: 1 }
      - { eval_time: 75m, expr: *firing, exp_samples: [] }

  - name: all targets vanish while staging is well, which fires for an hour, in Kubernetes
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a", namespace="prod"}', values: 1x9 stale }
      - { series: 'raft_has_leader{job="shop", instance="a", namespace="prod", exported_namespace="/a"}', values: 1x9 stale }
      - { series: 'up{job="shop", instance="a", namespace="staging"}', values: 1x140 }
      - { series: 'raft_has_leader{job="shop", instance="a", namespace="staging", exported_namespace="/a"}', values: 1x140 }
    promql_expr_test:
      - eval_time: 6m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftNoLeader", job="shop", namespace="prod", exported_namespace="/a"}', value: 1 }
      - eval_time: 60m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftNoLeader", job="shop", namespace="prod", exported_namespace="/a"}', value: 1 }
      - { eval_time: 66m, expr: *firing, exp_samples: [] }

  - name: a namespace is deleted, and then its node goes down, in Kubernetes
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a", namespace="prod"}', values: 1x11 0x20 }
      - { series: 'raft_has_leader{job="shop", instance="a", namespace="prod", exported_namespace="/a"}', values: 1x9 stale }
    promql_expr_test:
      - { eval_time: 15m, expr: 'count_over_time(ALERTS{alertstate="firing"}[15m])', exp_samples: [] }

  - name: the job is removed, which leaves no stale markers
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a"}', values: 1x9 }
      - { series: 'raft_has_leader{job="shop", instance="a", namespace="/a"}', values: 1x9 }
    promql_expr_test:
      - eval_time: 11m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftNoLeader", job="shop", namespace="/a"}', value: 1 }

  - name: all members die, and a node without the namespace lives
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a"}', values: 1x9 0x30 }
      - { series: 'up{job="shop", instance="relay"}', values: 1x40 }
      - { series: 'raft_has_leader{job="shop", instance="a", namespace="/a"}', values: 1x9 stale }
    promql_expr_test:
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftNoLeader", job="shop", namespace="/a"}', value: 1 }

  - name: a namespace is deleted while one member is long dead
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a"}', values: 1x3 0x30 }
      - { series: 'up{job="shop", instance="b"}', values: 1x34 }
      - { series: 'raft_has_leader{job="shop", instance="a", namespace="/a"}', values: 1x3 stale }
      - { series: 'raft_has_leader{job="shop", instance="b", namespace="/a"}', values: 1x19 stale }
    promql_expr_test:
      - { eval_time: 15m, expr: 'count_over_time(ALERTS{alertstate="firing"}[15m])', exp_samples: [] }

  - name: a node dies, and a minute later the others drop a namespace and a pool
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a"}', values: 1x9 0x30 }
      - { series: 'up{job="shop", instance="b"}', values: 1x40 }
      - { series: 'raft_has_leader{job="shop", instance="a", namespace="/a"}', values: 1x9 stale }
      - { series: 'raft_has_leader{job="shop", instance="b", namespace="/a"}', values: 1x11 stale }
      - { series: 'raft_pool_up{job="shop", instance="a", pool="/p"}', values: 1x9 stale }
      - { series: 'raft_pool_up{job="shop", instance="b", pool="/p"}', values: 1x11 stale }
    promql_expr_test:
      - { eval_time: 15m, expr: 'count_over_time(ALERTS{alertstate="firing"}[15m])', exp_samples: [] }

  - name: a node drops a namespace and a pool, and then their last node dies
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a"}', values: 1x10 0x30 }
      - { series: 'up{job="shop", instance="b"}', values: 1x40 }
      - { series: 'raft_has_leader{job="shop", instance="a", namespace="/a"}', values: 1x10 stale }
      - { series: 'raft_has_leader{job="shop", instance="b", namespace="/a"}', values: 1x9 stale }
      - { series: 'raft_pool_up{job="shop", instance="a", pool="/p"}', values: 1x10 stale }
      - { series: 'raft_pool_up{job="shop", instance="b", pool="/p"}', values: 1x9 stale }
    promql_expr_test:
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftNoLeader", job="shop", namespace="/a"}', value: 1 }
          - { labels: '{alertname="RaftPoolNoDirectory", job="shop", pool="/p"}', value: 1 }

  - name: a node dies, and a minute later the others drop a namespace and a pool, in Kubernetes
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a", namespace="prod"}', values: 1x9 0x30 }
      - { series: 'up{job="shop", instance="b", namespace="prod"}', values: 1x40 }
      - { series: 'raft_has_leader{job="shop", instance="a", namespace="prod", exported_namespace="/a"}', values: 1x9 stale }
      - { series: 'raft_has_leader{job="shop", instance="b", namespace="prod", exported_namespace="/a"}', values: 1x11 stale }
      - { series: 'raft_pool_up{job="shop", instance="a", namespace="prod", pool="/p"}', values: 1x9 stale }
      - { series: 'raft_pool_up{job="shop", instance="b", namespace="prod", pool="/p"}', values: 1x11 stale }
    promql_expr_test:
      - { eval_time: 15m, expr: 'count_over_time(ALERTS{alertstate="firing"}[15m])', exp_samples: [] }

  - name: a node drops a namespace and a pool, and then their last node dies, in Kubernetes
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a", namespace="prod"}', values: 1x10 0x30 }
      - { series: 'up{job="shop", instance="b", namespace="prod"}', values: 1x40 }
      - { series: 'raft_has_leader{job="shop", instance="a", namespace="prod", exported_namespace="/a"}', values: 1x10 stale }
      - { series: 'raft_has_leader{job="shop", instance="b", namespace="prod", exported_namespace="/a"}', values: 1x9 stale }
      - { series: 'raft_pool_up{job="shop", instance="a", namespace="prod", pool="/p"}', values: 1x10 stale }
      - { series: 'raft_pool_up{job="shop", instance="b", namespace="prod", pool="/p"}', values: 1x9 stale }
    promql_expr_test:
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftNoLeader", job="shop", namespace="prod", exported_namespace="/a"}', value: 1 }
          - { labels: '{alertname="RaftPoolNoDirectory", job="shop", namespace="prod", pool="/p"}', value: 1 }

  - name: a node dies, and the scrapes notice that only after a deletion
    interval: 15s
    input_series:
      - { series: 'up{job="shop", instance="a"}', values: 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ _ 0x50 }
      - { series: 'up{job="shop", instance="b"}', values: 1x63 }
      - { series: 'raft_has_leader{job="shop", instance="a", namespace="/a"}', values: 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ _ stale }
      - { series: 'raft_has_leader{job="shop", instance="b", namespace="/a"}', values: 1x10 stale }
      - { series: 'raft_pool_up{job="shop", instance="a", pool="/p"}', values: 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ _ stale }
      - { series: 'raft_pool_up{job="shop", instance="b", pool="/p"}', values: 1x10 stale }
    promql_expr_test:
      - { eval_time: 15m, expr: 'count_over_time(ALERTS{alertstate="firing"}[15m])', exp_samples: [] }

  - name: all nodes die, and one comes back without its data
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a"}', values: 1x9 0x30 }
      - { series: 'up{job="shop", instance="b"}', values: 1x9 0 1x30 }
      - { series: 'raft_has_leader{job="shop", instance="a", namespace="/a"}', values: 1x9 stale }
      - { series: 'raft_has_leader{job="shop", instance="b", namespace="/a"}', values: 1x9 stale }
      - { series: 'raft_pool_up{job="shop", instance="a", pool="/p"}', values: 1x9 stale }
      - { series: 'raft_pool_up{job="shop", instance="b", pool="/p"}', values: 1x9 stale }
    promql_expr_test:
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftNoLeader", job="shop", namespace="/a"}', value: 1 }
          - { labels: '{alertname="RaftPoolNoDirectory", job="shop", pool="/p"}', value: 1 }

  - name: a pool is closed while one node is long dead
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a"}', values: 1x3 0x30 }
      - { series: 'up{job="shop", instance="b"}', values: 1x34 }
      - { series: 'raft_pool_up{job="shop", instance="a", pool="/p"}', values: 1x3 stale }
      - { series: 'raft_pool_up{job="shop", instance="b", pool="/p"}', values: 1x19 stale }
    promql_expr_test:
      - { eval_time: 15m, expr: 'count_over_time(ALERTS{alertstate="firing"}[15m])', exp_samples: [] }

  - name: all nodes stop, and a scrape meets one that has closed its groups
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a"}', values: 1x9 0x30 }
      - { series: 'up{job="shop", instance="b"}', values: 1x10 0x30 }
      - { series: 'raft_has_leader{job="shop", instance="a", namespace="/a"}', values: 1x9 stale }
      - { series: 'raft_has_leader{job="shop", instance="b", namespace="/a"}', values: 1x9 stale }
      - { series: 'raft_pool_up{job="shop", instance="a", pool="/p"}', values: 1x9 stale }
      - { series: 'raft_pool_up{job="shop", instance="b", pool="/p"}', values: 1x9 stale }
    promql_expr_test:
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftNoLeader", job="shop", namespace="/a"}', value: 1 }
          - { labels: '{alertname="RaftPoolNoDirectory", job="shop", pool="/p"}', value: 1 }

  - name: a node is removed with its own namespace and pool, and then another one dies
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a"}', values: 1x9 stale }
      - { series: 'raft_has_leader{job="shop", instance="a", namespace="/a"}', values: 1x9 stale }
      - { series: 'raft_pool_up{job="shop", instance="a", pool="/p"}', values: 1x9 stale }
      - { series: 'up{job="shop", instance="b"}', values: 1x11 0x30 }
    promql_expr_test:
      - { eval_time: 15m, expr: 'count_over_time(ALERTS{alertstate="firing"}[15m])', exp_samples: [] }

  - name: a scale-down takes a node and its own namespace and pool away
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a"}', values: 1x9 0 stale }
      - { series: 'raft_namespaces{job="shop", instance="a"}', values: 1x9 stale }
      - { series: 'raft_has_leader{job="shop", instance="a", namespace="/a"}', values: 1x9 stale }
      - { series: 'raft_pool_up{job="shop", instance="a", pool="/p"}', values: 1x9 stale }
      - { series: 'up{job="shop", instance="b"}', values: 1x40 }
    promql_expr_test:
      - { eval_time: 20m, expr: 'count_over_time(ALERTS{alertstate="firing"}[20m])', exp_samples: [] }

  - name: two deployments differ in job
    interval: 30s
    input_series:
      - { series: 'raft_has_leader{job="prod", instance="a", namespace="/a"}', values: 1x19 0x9 }
      - { series: 'raft_voters{job="prod", instance="a", namespace="/a"}', values: 3x29 }
      - { series: 'raft_fault_tolerance{job="prod", instance="a", namespace="/a"}', values: 1x19 -1x9 }
      - { series: 'raft_commit_index{job="prod", instance="a", namespace="/a"}', values: 50000x29 }
      - { series: 'raft_has_leader{job="staging", instance="b", namespace="/a"}', values: 1x29 }
      - { series: 'raft_voters{job="staging", instance="b", namespace="/a"}', values: 1x29 }
      - { series: 'raft_fault_tolerance{job="staging", instance="b", namespace="/a"}', values: 0x29 }
      - { series: 'raft_applied_index{job="staging", instance="b", namespace="/a"}', values: 5x29 }
    promql_expr_test:
      - { eval_time: 10m, expr: 'count_over_time(ALERTS{alertstate="firing"}[10m])', exp_samples: [] }
      - eval_time: 11m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftNoLeader", job="prod", namespace="/a"}', value: 1 }

  - name: two deployments differ in another label
    interval: 30s
    input_series:
      - { series: 'raft_has_leader{job="shop", instance="a", env="prod", namespace="/a"}', values: 1x19 0x9 }
      - { series: 'raft_voters{job="shop", instance="a", env="prod", namespace="/a"}', values: 3x29 }
      - { series: 'raft_fault_tolerance{job="shop", instance="a", env="prod", namespace="/a"}', values: 1x19 -1x9 }
      - { series: 'raft_commit_index{job="shop", instance="a", env="prod", namespace="/a"}', values: 50000x29 }
      - { series: 'raft_has_leader{job="shop", instance="b", env="staging", namespace="/a"}', values: 1x29 }
      - { series: 'raft_voters{job="shop", instance="b", env="staging", namespace="/a"}', values: 1x29 }
      - { series: 'raft_fault_tolerance{job="shop", instance="b", env="staging", namespace="/a"}', values: 0x29 }
      - { series: 'raft_applied_index{job="shop", instance="b", env="staging", namespace="/a"}', values: 5x29 }
    promql_expr_test:
      - { eval_time: 10m, expr: 'count_over_time(ALERTS{alertstate="firing"}[10m])', exp_samples: [] }
      - eval_time: 11m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftNoLeader", job="shop", env="prod", namespace="/a"}', value: 1 }

  - name: one node is cut off
    interval: 30s
    input_series:
      - { series: 'raft_has_leader{job="shop", instance="a", zone="x", namespace="/a"}', values: 1x9 }
      - { series: 'raft_has_leader{job="shop", instance="b", zone="y", namespace="/a"}', values: 0x9 }
    promql_expr_test:
      - { eval_time: 4m, expr: 'count_over_time(ALERTS{alertstate="firing"}[4m])', exp_samples: [] }

  - name: an optional namespace loses its leader, and then its last node
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a"}', values: 1x9 0x30 }
      - { series: 'raft_has_leader{job="shop", instance="a", namespace="/a"}', values: 0x9 stale }
      - { series: 'raft_optional{job="shop", instance="a", namespace="/a"}', values: 1x9 stale }
    promql_expr_test:
      - { eval_time: 14m, expr: 'count_over_time(ALERTS{alertstate="firing"}[14m])', exp_samples: [] }
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftOptionalNoLeader", job="shop", namespace="/a"}', value: 1 }

  - name: a voter dies and is removed
    interval: 30s
    input_series:
      - { series: 'raft_voters{job="shop", instance="a", namespace="/a"}', values: 3x9 2x9 }
      - { series: 'raft_fault_tolerance{job="shop", instance="a", namespace="/a"}', values: 1 0x18 }
    promql_expr_test:
      - { eval_time: 2m, expr: *firing, exp_samples: [] }
      - eval_time: 9m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftNoFaultTolerance", job="shop", namespace="/a"}', value: 1 }

  - name: a node reports raft_failed, crashes, and comes back mended
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a"}', values: 1x7 0x5 1 }
      - { series: 'raft_failed{job="shop", instance="a", namespace="/a"}', values: 1x7 stale _x5 0 }
    promql_expr_test:
      - eval_time: 6m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftGroupFailed", job="shop", instance="a", namespace="/a"}', value: 1 }
      - { eval_time: 7m, expr: *firing, exp_samples: [] }

  - name: a node reports raft_damaged, crashes, and comes back mended
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a"}', values: 1x7 0x5 1 }
      - { series: 'raft_damaged{job="shop", instance="a", namespace="/a"}', values: 1x7 stale _x5 0 }
    promql_expr_test:
      - eval_time: 6m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftDamage", job="shop", instance="a", namespace="/a"}', value: 1 }
      - { eval_time: 7m, expr: *firing, exp_samples: [] }

  - name: a node reports raft_snapshot_failing, crashes, and comes back mended
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a"}', values: 1x7 0x5 1 }
      - { series: 'raft_snapshot_failing{job="shop", instance="a", namespace="/a"}', values: 1x7 stale _x5 0 }
    promql_expr_test:
      - eval_time: 6m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftSnapshotFailing", job="shop", instance="a", namespace="/a"}', value: 1 }
      - { eval_time: 7m, expr: *firing, exp_samples: [] }

  - name: a node reports raft_digest_failing, crashes, and comes back mended
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a"}', values: 1x7 0x5 1 }
      - { series: 'raft_digest_failing{job="shop", instance="a", namespace="/a"}', values: 1x7 stale _x5 0 }
    promql_expr_test:
      - eval_time: 6m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftDigestFailing", job="shop", instance="a", namespace="/a"}', value: 1 }
      - { eval_time: 7m, expr: *firing, exp_samples: [] }

  - name: a node reports raft_disk, crashes, and comes back mended
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a"}', values: 1x7 0x5 1 }
      - { series: 'raft_disk{job="shop", instance="a", what="short"}', values: 1x7 stale _x5 0 }
    promql_expr_test:
      - eval_time: 6m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftDiskShort", job="shop", instance="a", what="short"}', value: 1 }
      - { eval_time: 7m, expr: *firing, exp_samples: [] }

  - name: a node repairs itself before its first scrape, and again later
    interval: 30s
    input_series:
      - { series: 'raft_repairs_total{job="shop", instance="a", namespace="/a"}', values: 1x129 2x9 }
    promql_expr_test:
      - eval_time: 1m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftRepaired", job="shop", instance="a", namespace="/a"}', value: 1 }
      - { eval_time: 62m, expr: *firing, exp_samples: [] }
      - eval_time: 66m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftRepaired", job="shop", instance="a", namespace="/a"}', value: 1 }

  - name: nodes crash in turn, and come back with new addresses
    interval: 30s
    input_series:
      - { series: 'raft_term{job="shop", instance="a", namespace="/a"}', values: 0+1x9 stale }
      - { series: 'raft_term{job="shop", instance="b", namespace="/a"}', values: _x10 10+1x9 stale }
      - { series: 'raft_term{job="shop", instance="c", namespace="/a"}', values: _x20 20+1x9 stale }
      - { series: 'raft_term{job="shop", instance="d", namespace="/a"}', values: _x30 30+1x9 stale }
    promql_expr_test:
      - { eval_time: 15m, expr: *firing, exp_samples: [] }
      - eval_time: 19m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftManyLeaderChanges", job="shop", namespace="/a"}', value: 1 }

  - name: a member is behind, and misses a scrape
    interval: 30s
    input_series:
      - { series: 'raft_commit_index{job="shop", instance="a", namespace="/a"}', values: 50000x12 }
      - { series: 'raft_applied_index{job="shop", instance="b", namespace="/a"}', values: 5x5 stale 5x4 50000 }
    promql_expr_test:
      - eval_time: 5m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftMemberFarBehind", job="shop", instance="b", namespace="/a"}', value: 1 }
      - { eval_time: 6m, expr: *firing, exp_samples: [] }

  # In each of these, the reporting node crashes at 16m, the next one reports from 17m on, and the cause ends at 21m.
  - name: RaftTwoGroups outlasts a crash of the leader
    interval: 30s
    input_series:
      - { series: 'raft_other_groups{job="shop", instance="a", namespace="/a"}', values: 1x31 stale }
      - { series: 'raft_other_groups{job="shop", instance="b", namespace="/a"}', values: _x34 1x7 0x9 }
    promql_expr_test:
      - eval_time: 17m30s
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftTwoGroups", job="shop", namespace="/a"}', value: 1 }
      - { eval_time: 24m, expr: *firing, exp_samples: [] }

  - name: RaftQuotaNearlyUsed outlasts a crash of the leader
    interval: 30s
    input_series:
      - { series: 'raft_quota_used_ratio{job="shop", instance="a", namespace="/a"}', values: 0.95x31 stale }
      - { series: 'raft_quota_used_ratio{job="shop", instance="b", namespace="/a"}', values: _x34 0.95x7 0x9 }
    promql_expr_test:
      - eval_time: 17m30s
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftQuotaNearlyUsed", job="shop", namespace="/a"}', value: 1 }
      - { eval_time: 24m, expr: *firing, exp_samples: [] }

  - name: RaftCronJobAhead outlasts a crash of the leader
    interval: 30s
    input_series:
      - { series: 'raft_cron_jobs_ahead{job="shop", instance="a", namespace="/a"}', values: 1x31 stale }
      - { series: 'raft_cron_jobs_ahead{job="shop", instance="b", namespace="/a"}', values: _x34 1x7 0x9 }
    promql_expr_test:
      - eval_time: 17m30s
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftCronJobAhead", job="shop", namespace="/a"}', value: 1 }
      - { eval_time: 24m, expr: *firing, exp_samples: [] }

  - name: RaftCronJobOverdue outlasts a crash of the leader
    interval: 30s
    input_series:
      - { series: 'raft_cron_overdue_seconds{job="shop", instance="a", namespace="/a", cron_job="j"}', values: 90x31 stale }
      - { series: 'raft_cron_overdue_seconds{job="shop", instance="b", namespace="/a", cron_job="j"}', values: _x34 0 90x6 0x9 }
    promql_expr_test:
      - eval_time: 17m30s
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftCronJobOverdue", job="shop", namespace="/a", cron_job="j"}', value: 1 }
      - { eval_time: 24m, expr: *firing, exp_samples: [] }

  - name: RaftQueueUnattended outlasts a crash of the leader
    interval: 30s
    input_series:
      - { series: 'raft_queue_unattended_seconds{job="shop", instance="a", namespace="/a", queue="q"}', values: 400x31 stale }
      - { series: 'raft_queue_unattended_seconds{job="shop", instance="b", namespace="/a", queue="q"}', values: _x34 0 30+30x6 0x9 }
    promql_expr_test:
      - eval_time: 17m30s
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftQueueUnattended", job="shop", namespace="/a", queue="q"}', value: 1 }
      - eval_time: 20m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftQueueUnattended", job="shop", namespace="/a", queue="q"}', value: 1 }
      - { eval_time: 24m, expr: *firing, exp_samples: [] }

  - name: RaftQueueBacklog outlasts a crash of the leader
    interval: 30s
    input_series:
      - { series: 'raft_queue_oldest_ready_seconds{job="shop", instance="a", namespace="/a", queue="q"}', values: 700x31 stale }
      - { series: 'raft_queue_oldest_ready_seconds{job="shop", instance="b", namespace="/a", queue="q"}', values: _x34 700x7 0x9 }
    promql_expr_test:
      - eval_time: 17m30s
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftQueueBacklog", job="shop", namespace="/a", queue="q"}', value: 1 }
      - { eval_time: 24m, expr: *firing, exp_samples: [] }

  - name: RaftLockHeldLong outlasts a crash of the leader
    interval: 30s
    input_series:
      - { series: 'raft_lock_held_seconds{job="shop", instance="a", namespace="/a", lock="l"}', values: 2000x31 stale }
      - { series: 'raft_lock_held_seconds{job="shop", instance="b", namespace="/a", lock="l"}', values: _x34 2000x7 stale }
    promql_expr_test:
      - eval_time: 17m30s
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftLockHeldLong", job="shop", namespace="/a", lock="l"}', value: 1 }
      - { eval_time: 24m, expr: *firing, exp_samples: [] }

  - name: RaftCronRunStuck outlasts a crash of the leader
    interval: 30s
    input_series:
      - { series: 'raft_cron_oldest_run_seconds{job="shop", instance="a", namespace="/a", cron_job="j"}', values: 2000x31 stale }
      - { series: 'raft_cron_oldest_run_seconds{job="shop", instance="b", namespace="/a", cron_job="j"}', values: _x34 0+30x7 5x9 }
    promql_expr_test:
      - eval_time: 17m30s
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftCronRunStuck", job="shop", namespace="/a", cron_job="j"}', value: 1 }
      - eval_time: 20m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftCronRunStuck", job="shop", namespace="/a", cron_job="j"}', value: 1 }
      - { eval_time: 24m, expr: *firing, exp_samples: [] }

  - name: RaftQueueItemStuck outlasts a crash of the leader
    interval: 30s
    input_series:
      - { series: 'raft_queue_oldest_taken_seconds{job="shop", instance="a", namespace="/a", queue="q"}', values: 2000x31 stale }
      - { series: 'raft_queue_oldest_taken_seconds{job="shop", instance="b", namespace="/a", queue="q"}', values: _x34 0+30x7 5x9 }
    promql_expr_test:
      - eval_time: 17m30s
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftQueueItemStuck", job="shop", namespace="/a", queue="q"}', value: 1 }
      - eval_time: 20m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftQueueItemStuck", job="shop", namespace="/a", queue="q"}', value: 1 }
      - { eval_time: 24m, expr: *firing, exp_samples: [] }

  - name: RaftQueueDeadLetters outlasts a crash of the leader
    interval: 30s
    input_series:
      - { series: 'raft_queue_items{job="shop", instance="a", namespace="/a", queue="q", state="dead"}', values: 1x31 stale }
      - { series: 'raft_queue_items{job="shop", instance="b", namespace="/a", queue="q", state="dead"}', values: _x34 1x7 0x9 }
    promql_expr_test:
      - eval_time: 17m30s
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftQueueDeadLetters", job="shop", namespace="/a", queue="q"}', value: 1 }
      - { eval_time: 24m, expr: *firing, exp_samples: [] }

  - name: RaftQueueKeyHeld outlasts a crash of the leader
    interval: 30s
    input_series:
      - { series: 'raft_queue_held_keys{job="shop", instance="a", namespace="/a", queue="q"}', values: 1x31 stale }
      - { series: 'raft_queue_held_keys{job="shop", instance="b", namespace="/a", queue="q"}', values: _x34 1x7 0x9 }
    promql_expr_test:
      - eval_time: 17m30s
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftQueueKeyHeld", job="shop", namespace="/a", queue="q"}', value: 1 }
      - { eval_time: 24m, expr: *firing, exp_samples: [] }

  - name: RaftBackupOverdue outlasts a crash of the leader
    interval: 30s
    input_series:
      - { series: 'raft_backup_failing{job="shop", instance="a", namespace="/a"}', values: 1x31 stale }
      - { series: 'raft_backup_failing{job="shop", instance="b", namespace="/a"}', values: _x34 0 1x6 0x9 }
    promql_expr_test:
      - eval_time: 17m30s
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftBackupOverdue", job="shop", namespace="/a"}', value: 1 }
      - { eval_time: 24m, expr: *firing, exp_samples: [] }

  - name: RaftPoolBackupsBehind outlasts a crash of the leader
    interval: 30s
    input_series:
      - { series: 'raft_pool_backups_behind{job="shop", instance="a", pool="/p"}', values: 1x31 stale }
      - { series: 'raft_pool_backups_behind{job="shop", instance="b", pool="/p"}', values: _x34 1x7 0x9 }
    promql_expr_test:
      - eval_time: 17m30s
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftPoolBackupsBehind", job="shop", pool="/p"}', value: 1 }
      - { eval_time: 24m, expr: *firing, exp_samples: [] }

  - name: RaftPoolLacksCopies outlasts a crash of the leader
    interval: 30s
    input_series:
      - { series: 'raft_pool_lacking{job="shop", instance="a", pool="/p"}', values: 1x31 stale }
      - { series: 'raft_pool_lacking{job="shop", instance="b", pool="/p"}', values: _x34 1x7 0x9 }
    promql_expr_test:
      - eval_time: 17m30s
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftPoolLacksCopies", job="shop", pool="/p"}', value: 1 }
      - { eval_time: 24m, expr: *firing, exp_samples: [] }

  - name: an item stays stuck while the same leader is elected again
    interval: 30s
    input_series:
      - { series: 'raft_term{job="shop", instance="a", namespace="/a"}', values: 1x9 2x19 }
      - { series: 'raft_queue_oldest_taken_seconds{job="shop", instance="a", namespace="/a", queue="q"}', values: 2000x9 0+30x19 }
    promql_expr_test:
      - eval_time: 12m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftQueueItemStuck", job="shop", namespace="/a", queue="q"}', value: 1 }

  - name: an election does not restart a timer, and deleting the queue ends the alert
    interval: 30s
    input_series:
      - { series: 'raft_queue_items{job="shop", instance="a", state="dead", namespace="/a", queue="q"}', values: 1x5 stale }
      - { series: 'raft_queue_items{job="shop", instance="b", state="dead", namespace="/a", queue="q"}', values: _x8 1x3 stale }
    promql_expr_test:
      - eval_time: 5m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftQueueDeadLetters", job="shop", namespace="/a", queue="q"}', value: 1 }
      - { eval_time: 8m, expr: *firing, exp_samples: [] }

  - name: a paused queue has old items
    interval: 30s
    input_series:
      - { series: 'raft_queue_oldest_ready_seconds{job="shop", instance="a", namespace="/a", queue="q"}', values: 700x19 stale }
      - { series: 'raft_queue_paused{job="shop", instance="a", namespace="/a", queue="q"}', values: 1x19 stale }
    promql_expr_test:
      - { eval_time: 15m, expr: 'count_over_time(ALERTS{alertstate="firing"}[15m])', exp_samples: [] }

  - name: a cron job kills one leader after the other
    interval: 30s
    input_series:
      - { series: 'raft_cron_expiries{job="shop", instance="a", namespace="/a", cron_job="j"}', values: 1 stale }
      - { series: 'raft_cron_expiries{job="shop", instance="b", namespace="/a", cron_job="j"}', values: _x4 2 stale }
    promql_expr_test:
      - { eval_time: 1m, expr: *firing, exp_samples: [] }
      - eval_time: 5m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftCronRunLosesWorkers", job="shop", namespace="/a", cron_job="j"}', value: 1 }
      - { eval_time: 13m, expr: *firing, exp_samples: [] }

  - name: a deploy loses the backups, and later the leader changes
    interval: 30s
    input_series:
      - { series: 'raft_backup_overdue{job="shop", instance="a", namespace="/a"}', values: 0x3 stale }
      - { series: 'raft_is_leader{job="shop", instance="b", namespace="/a"}', values: _x4 1x9 stale }
      - { series: 'raft_is_leader{job="shop", instance="c", namespace="/a"}', values: _x16 1x19 }
    promql_expr_test:
      - { eval_time: 11m, expr: *firing, exp_samples: [] }
      - eval_time: 12m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftBackupsStopped", job="shop", namespace="/a"}', value: 1 }

  - name: a pool loses its directory, and then its last node
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="a"}', values: 1x9 0x29 1 }
      - { series: 'raft_pool_up{job="shop", instance="a", pool="/p"}', values: 1 0x8 stale _x29 1 }
    promql_expr_test:
      - eval_time: 5m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftPoolNoDirectory", job="shop", pool="/p"}', value: 1 }
      - eval_time: 19m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftPoolNoDirectory", job="shop", pool="/p"}', value: 1 }
      - { eval_time: 20m, expr: *firing, exp_samples: [] }

  - name: two nodes and a database are down
    interval: 30s
    input_series:
      - { series: 'up{job="raftmesh", instance="a"}', values: 0x9 }
      - { series: 'up{job="shop", instance="b"}', values: 1 0x8 }
      - { series: 'raft_namespaces{job="shop", instance="b"}', values: 1 stale }
      - { series: 'up{job="database", instance="c"}', values: 1 0x8 }
    promql_expr_test:
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - { labels: '{alertname="RaftNodeDown", job="raftmesh", instance="a"}', value: 1 }
          - { labels: '{alertname="RaftNodeDown", job="shop", instance="b"}', value: 1 }

  - name: a rolling update gives each pod a new address, and moves the leader three times
    interval: 30s
    input_series:
      - { series: 'up{job="shop", instance="ip0", namespace="prod", pod="p0", controller_revision_hash="v1"}', values: 1x9 0 stale }
      - { series: 'raft_namespaces{job="shop", instance="ip0", namespace="prod", pod="p0", controller_revision_hash="v1"}', values: 1x9 stale }
      - { series: 'raft_has_leader{job="shop", instance="ip0", namespace="prod", pod="p0", controller_revision_hash="v1", exported_namespace="/a"}', values: 1x9 stale }
      - { series: 'raft_is_leader{job="shop", instance="ip0", namespace="prod", pod="p0", controller_revision_hash="v1", exported_namespace="/a"}', values: 1x9 stale }
      - { series: 'raft_voters{job="shop", instance="ip0", namespace="prod", pod="p0", controller_revision_hash="v1", exported_namespace="/a"}', values: 3x9 stale }
      - { series: 'raft_term{job="shop", instance="ip0", namespace="prod", pod="p0", controller_revision_hash="v1", exported_namespace="/a"}', values: 1x9 stale }
      - { series: 'raft_fault_tolerance{job="shop", instance="ip0", namespace="prod", pod="p0", controller_revision_hash="v1", exported_namespace="/a"}', values: 1x9 stale }
      - { series: 'raft_leadership_changes_total{job="shop", instance="ip0", namespace="prod", pod="p0", controller_revision_hash="v1", exported_namespace="/a"}', values: 1x9 stale }
      - { series: 'raft_repairs_total{job="shop", instance="ip0", namespace="prod", pod="p0", controller_revision_hash="v1", exported_namespace="/a"}', values: 0x9 stale }
      - { series: 'raft_backup_overdue{job="shop", instance="ip0", namespace="prod", pod="p0", controller_revision_hash="v1", exported_namespace="/a"}', values: 0x9 stale }
      - { series: 'raft_commit_index{job="shop", instance="ip0", namespace="prod", pod="p0", controller_revision_hash="v1", exported_namespace="/a"}', values: 50000x9 stale }
      - { series: 'raft_applied_index{job="shop", instance="ip0", namespace="prod", pod="p0", controller_revision_hash="v1", exported_namespace="/a"}', values: 50000x9 stale }
      - { series: 'raft_pool_up{job="shop", instance="ip0", namespace="prod", pod="p0", controller_revision_hash="v1", pool="/p"}', values: 1x9 stale }
      - { series: 'raft_pool_lacking{job="shop", instance="ip0", namespace="prod", pod="p0", controller_revision_hash="v1", pool="/p"}', values: 0x9 stale }
      - { series: 'raft_queue_unattended_seconds{job="shop", instance="ip0", namespace="prod", pod="p0", controller_revision_hash="v1", exported_namespace="/a", queue="q"}', values: 0x8 20 stale }
      - { series: 'raft_cron_overdue_seconds{job="shop", instance="ip0", namespace="prod", pod="p0", controller_revision_hash="v1", exported_namespace="/a", cron_job="j"}', values: 0x8 20 stale }
      - { series: 'up{job="shop", instance="ip3", namespace="prod", pod="p0", controller_revision_hash="v2"}', values: _x11 0 1x68 }
      - { series: 'raft_namespaces{job="shop", instance="ip3", namespace="prod", pod="p0", controller_revision_hash="v2"}', values: _x12 1x68 }
      - { series: 'raft_has_leader{job="shop", instance="ip3", namespace="prod", pod="p0", controller_revision_hash="v2", exported_namespace="/a"}', values: _x12 1x1 0 1x2 0 1x61 }
      - { series: 'raft_is_leader{job="shop", instance="ip3", namespace="prod", pod="p0", controller_revision_hash="v2", exported_namespace="/a"}', values: _x12 0x5 1x62 }
      - { series: 'raft_voters{job="shop", instance="ip3", namespace="prod", pod="p0", controller_revision_hash="v2", exported_namespace="/a"}', values: _x12 3x68 }
      - { series: 'raft_term{job="shop", instance="ip3", namespace="prod", pod="p0", controller_revision_hash="v2", exported_namespace="/a"}', values: _x12 2x1 3x3 4x62 }
      - { series: 'raft_fault_tolerance{job="shop", instance="ip3", namespace="prod", pod="p0", controller_revision_hash="v2", exported_namespace="/a"}', values: _x12 1x1 0x1 1x1 0x1 1x60 }
      - { series: 'raft_leadership_changes_total{job="shop", instance="ip3", namespace="prod", pod="p0", controller_revision_hash="v2", exported_namespace="/a"}', values: _x12 1x1 2x3 3x62 }
      - { series: 'raft_repairs_total{job="shop", instance="ip3", namespace="prod", pod="p0", controller_revision_hash="v2", exported_namespace="/a"}', values: _x12 0x68 }
      - { series: 'raft_backup_overdue{job="shop", instance="ip3", namespace="prod", pod="p0", controller_revision_hash="v2", exported_namespace="/a"}', values: _x12 0x68 }
      - { series: 'raft_commit_index{job="shop", instance="ip3", namespace="prod", pod="p0", controller_revision_hash="v2", exported_namespace="/a"}', values: _x12 50000x68 }
      - { series: 'raft_applied_index{job="shop", instance="ip3", namespace="prod", pod="p0", controller_revision_hash="v2", exported_namespace="/a"}', values: _x12 0 50000x67 }
      - { series: 'raft_pool_up{job="shop", instance="ip3", namespace="prod", pod="p0", controller_revision_hash="v2", pool="/p"}', values: _x12 1x1 0 1x2 0 1x61 }
      - { series: 'raft_pool_lacking{job="shop", instance="ip3", namespace="prod", pod="p0", controller_revision_hash="v2", pool="/p"}', values: _x12 1x7 0x60 }
      - { series: 'raft_queue_unattended_seconds{job="shop", instance="ip3", namespace="prod", pod="p0", controller_revision_hash="v2", exported_namespace="/a", queue="q"}', values: _x19 20 0x60 }
      - { series: 'raft_cron_overdue_seconds{job="shop", instance="ip3", namespace="prod", pod="p0", controller_revision_hash="v2", exported_namespace="/a", cron_job="j"}', values: _x19 20 0x60 }
      - { series: 'up{job="shop", instance="ip1", namespace="prod", pod="p1", controller_revision_hash="v1"}', values: 1x13 0 stale }
      - { series: 'raft_namespaces{job="shop", instance="ip1", namespace="prod", pod="p1", controller_revision_hash="v1"}', values: 1x13 stale }
      - { series: 'raft_has_leader{job="shop", instance="ip1", namespace="prod", pod="p1", controller_revision_hash="v1", exported_namespace="/a"}', values: 1x9 0 1x2 stale }
      - { series: 'raft_is_leader{job="shop", instance="ip1", namespace="prod", pod="p1", controller_revision_hash="v1", exported_namespace="/a"}', values: 0x9 1x3 stale }
      - { series: 'raft_voters{job="shop", instance="ip1", namespace="prod", pod="p1", controller_revision_hash="v1", exported_namespace="/a"}', values: 3x13 stale }
      - { series: 'raft_term{job="shop", instance="ip1", namespace="prod", pod="p1", controller_revision_hash="v1", exported_namespace="/a"}', values: 1x9 2x3 stale }
      - { series: 'raft_fault_tolerance{job="shop", instance="ip1", namespace="prod", pod="p1", controller_revision_hash="v1", exported_namespace="/a"}', values: 1x9 0x1 1x1 stale }
      - { series: 'raft_leadership_changes_total{job="shop", instance="ip1", namespace="prod", pod="p1", controller_revision_hash="v1", exported_namespace="/a"}', values: 1x9 2x3 stale }
      - { series: 'raft_repairs_total{job="shop", instance="ip1", namespace="prod", pod="p1", controller_revision_hash="v1", exported_namespace="/a"}', values: 0x13 stale }
      - { series: 'raft_backup_overdue{job="shop", instance="ip1", namespace="prod", pod="p1", controller_revision_hash="v1", exported_namespace="/a"}', values: 0x13 stale }
      - { series: 'raft_commit_index{job="shop", instance="ip1", namespace="prod", pod="p1", controller_revision_hash="v1", exported_namespace="/a"}', values: 50000x13 stale }
      - { series: 'raft_applied_index{job="shop", instance="ip1", namespace="prod", pod="p1", controller_revision_hash="v1", exported_namespace="/a"}', values: 50000x13 stale }
      - { series: 'raft_pool_up{job="shop", instance="ip1", namespace="prod", pod="p1", controller_revision_hash="v1", pool="/p"}', values: 1x9 0 1x2 stale }
      - { series: 'raft_pool_lacking{job="shop", instance="ip1", namespace="prod", pod="p1", controller_revision_hash="v1", pool="/p"}', values: 0x9 1x3 stale }
      - { series: 'up{job="shop", instance="ip4", namespace="prod", pod="p1", controller_revision_hash="v2"}', values: _x15 0 1x64 }
      - { series: 'raft_namespaces{job="shop", instance="ip4", namespace="prod", pod="p1", controller_revision_hash="v2"}', values: _x16 1x64 }
      - { series: 'raft_has_leader{job="shop", instance="ip4", namespace="prod", pod="p1", controller_revision_hash="v2", exported_namespace="/a"}', values: _x16 1x1 0 1x61 }
      - { series: 'raft_is_leader{job="shop", instance="ip4", namespace="prod", pod="p1", controller_revision_hash="v2", exported_namespace="/a"}', values: _x16 0x64 }
      - { series: 'raft_voters{job="shop", instance="ip4", namespace="prod", pod="p1", controller_revision_hash="v2", exported_namespace="/a"}', values: _x16 3x64 }
      - { series: 'raft_term{job="shop", instance="ip4", namespace="prod", pod="p1", controller_revision_hash="v2", exported_namespace="/a"}', values: _x16 3x1 4x62 }
      - { series: 'raft_fault_tolerance{job="shop", instance="ip4", namespace="prod", pod="p1", controller_revision_hash="v2", exported_namespace="/a"}', values: _x16 1x1 0x1 1x60 }
      - { series: 'raft_leadership_changes_total{job="shop", instance="ip4", namespace="prod", pod="p1", controller_revision_hash="v2", exported_namespace="/a"}', values: _x16 1x1 2x62 }
      - { series: 'raft_repairs_total{job="shop", instance="ip4", namespace="prod", pod="p1", controller_revision_hash="v2", exported_namespace="/a"}', values: _x16 0x64 }
      - { series: 'raft_backup_overdue{job="shop", instance="ip4", namespace="prod", pod="p1", controller_revision_hash="v2", exported_namespace="/a"}', values: _x16 0x64 }
      - { series: 'raft_commit_index{job="shop", instance="ip4", namespace="prod", pod="p1", controller_revision_hash="v2", exported_namespace="/a"}', values: _x16 50000x64 }
      - { series: 'raft_applied_index{job="shop", instance="ip4", namespace="prod", pod="p1", controller_revision_hash="v2", exported_namespace="/a"}', values: _x16 0 50000x63 }
      - { series: 'raft_pool_up{job="shop", instance="ip4", namespace="prod", pod="p1", controller_revision_hash="v2", pool="/p"}', values: _x16 1x1 0 1x61 }
      - { series: 'raft_pool_lacking{job="shop", instance="ip4", namespace="prod", pod="p1", controller_revision_hash="v2", pool="/p"}', values: _x16 1x3 0x60 }
      - { series: 'up{job="shop", instance="ip2", namespace="prod", pod="p2", controller_revision_hash="v1"}', values: 1x17 0 stale }
      - { series: 'raft_namespaces{job="shop", instance="ip2", namespace="prod", pod="p2", controller_revision_hash="v1"}', values: 1x17 stale }
      - { series: 'raft_has_leader{job="shop", instance="ip2", namespace="prod", pod="p2", controller_revision_hash="v1", exported_namespace="/a"}', values: 1x9 0 1x2 0 1x2 stale }
      - { series: 'raft_is_leader{job="shop", instance="ip2", namespace="prod", pod="p2", controller_revision_hash="v1", exported_namespace="/a"}', values: 0x13 1x3 stale }
      - { series: 'raft_voters{job="shop", instance="ip2", namespace="prod", pod="p2", controller_revision_hash="v1", exported_namespace="/a"}', values: 3x17 stale }
      - { series: 'raft_term{job="shop", instance="ip2", namespace="prod", pod="p2", controller_revision_hash="v1", exported_namespace="/a"}', values: 1x9 2x3 3x3 stale }
      - { series: 'raft_fault_tolerance{job="shop", instance="ip2", namespace="prod", pod="p2", controller_revision_hash="v1", exported_namespace="/a"}', values: 1x9 0x1 1x1 0x1 1x1 stale }
      - { series: 'raft_leadership_changes_total{job="shop", instance="ip2", namespace="prod", pod="p2", controller_revision_hash="v1", exported_namespace="/a"}', values: 1x9 2x3 3x3 stale }
      - { series: 'raft_repairs_total{job="shop", instance="ip2", namespace="prod", pod="p2", controller_revision_hash="v1", exported_namespace="/a"}', values: 0x17 stale }
      - { series: 'raft_backup_overdue{job="shop", instance="ip2", namespace="prod", pod="p2", controller_revision_hash="v1", exported_namespace="/a"}', values: 0x17 stale }
      - { series: 'raft_commit_index{job="shop", instance="ip2", namespace="prod", pod="p2", controller_revision_hash="v1", exported_namespace="/a"}', values: 50000x17 stale }
      - { series: 'raft_applied_index{job="shop", instance="ip2", namespace="prod", pod="p2", controller_revision_hash="v1", exported_namespace="/a"}', values: 50000x17 stale }
      - { series: 'raft_pool_up{job="shop", instance="ip2", namespace="prod", pod="p2", controller_revision_hash="v1", pool="/p"}', values: 1x9 0 1x2 0 1x2 stale }
      - { series: 'raft_pool_lacking{job="shop", instance="ip2", namespace="prod", pod="p2", controller_revision_hash="v1", pool="/p"}', values: 0x9 1x7 stale }
      - { series: 'up{job="shop", instance="ip5", namespace="prod", pod="p2", controller_revision_hash="v2"}', values: _x19 0 1x60 }
      - { series: 'raft_namespaces{job="shop", instance="ip5", namespace="prod", pod="p2", controller_revision_hash="v2"}', values: _x20 1x60 }
      - { series: 'raft_has_leader{job="shop", instance="ip5", namespace="prod", pod="p2", controller_revision_hash="v2", exported_namespace="/a"}', values: _x20 1x60 }
      - { series: 'raft_is_leader{job="shop", instance="ip5", namespace="prod", pod="p2", controller_revision_hash="v2", exported_namespace="/a"}', values: _x20 0x60 }
      - { series: 'raft_voters{job="shop", instance="ip5", namespace="prod", pod="p2", controller_revision_hash="v2", exported_namespace="/a"}', values: _x20 3x60 }
      - { series: 'raft_term{job="shop", instance="ip5", namespace="prod", pod="p2", controller_revision_hash="v2", exported_namespace="/a"}', values: _x20 4x60 }
      - { series: 'raft_fault_tolerance{job="shop", instance="ip5", namespace="prod", pod="p2", controller_revision_hash="v2", exported_namespace="/a"}', values: _x20 1x60 }
      - { series: 'raft_leadership_changes_total{job="shop", instance="ip5", namespace="prod", pod="p2", controller_revision_hash="v2", exported_namespace="/a"}', values: _x20 1x60 }
      - { series: 'raft_repairs_total{job="shop", instance="ip5", namespace="prod", pod="p2", controller_revision_hash="v2", exported_namespace="/a"}', values: _x20 0x60 }
      - { series: 'raft_backup_overdue{job="shop", instance="ip5", namespace="prod", pod="p2", controller_revision_hash="v2", exported_namespace="/a"}', values: _x20 0x60 }
      - { series: 'raft_commit_index{job="shop", instance="ip5", namespace="prod", pod="p2", controller_revision_hash="v2", exported_namespace="/a"}', values: _x20 50000x60 }
      - { series: 'raft_applied_index{job="shop", instance="ip5", namespace="prod", pod="p2", controller_revision_hash="v2", exported_namespace="/a"}', values: _x20 0 50000x59 }
      - { series: 'raft_pool_up{job="shop", instance="ip5", namespace="prod", pod="p2", controller_revision_hash="v2", pool="/p"}', values: _x20 1x60 }
      - { series: 'raft_pool_lacking{job="shop", instance="ip5", namespace="prod", pod="p2", controller_revision_hash="v2", pool="/p"}', values: _x20 0x60 }
    promql_expr_test:
      - { eval_time: 40m, expr: 'count_over_time(ALERTS{alertstate="firing"}[40m])', exp_samples: [] }
