# Rules for Prometheus. Add this file to `rule_files`. docs/troubleshooting.md has a runbook for each alert.
#
# Targets are one deployment if they differ only in the labels of the three lists below that begin with `instance`. If the nodes of
# your deployment differ in another label, add it to these lists. See README.md.
#
# A scraper in Kubernetes puts the namespace of the pod into the label `namespace`, and renames that of raftmesh to `exported_namespace`.
# The rules use both labels, so they work with either kind of scraper.
#
# Keep the rules in one group and in this order: each reads the results of those before it.
groups:
  - name: raftmesh
    rules:
      # When a node has last reported each of its namespaces and pools.
      - record: raft_node:seen_at
        expr: timestamp(raft_has_leader) or timestamp(raft_pool_up)

      # The same, for a node that has just stopped answering, or has left service discovery.
      - record: raft_node:silent
        expr: |
          last_over_time(raft_node:seen_at[2m])
          unless ignoring (namespace) up == 1 unless ignoring (exported_namespace) up == 1 unless ignoring (pool) up == 1

      # Since when a node answers without one of them. It lasts longer than the silence of another node. The rule reads its own last result.
      - record: raft_node:dropped_at
        expr: |
          (raft_node:dropped_at and last_over_time(raft_node:seen_at[4m]) or last_over_time(raft_node:seen_at[2m]) * 0 + time())
          unless raft_node:seen_at unless raft_node:silent

      # A value below 0 may be only the view of a node that is cut off. RaftNoLeader reports a lost majority.
      - record: raft_node:no_fault_tolerance
        expr: raft_fault_tolerance == 0

      # Each node counts from its own start.
      - record: raft_node:leader_changes
        expr: increase(raft_leadership_changes_total[15m]) > 0

      # A new leader counts these ages anew. So their alerts go on until the age stays 0, or falls under one leader.
      - record: raft_node:queue_unattended_seconds:resets
        expr: resets(raft_queue_unattended_seconds[2m]) > 0
      - record: raft_node:cron_oldest_run_seconds:resets
        expr: resets(raft_cron_oldest_run_seconds[2m]) > 0
      - record: raft_node:queue_oldest_taken_seconds:resets
        expr: resets(raft_queue_oldest_taken_seconds[2m]) > 0

      # The highest value among the nodes of a deployment: raft:max{metric="voters"} is that of raft_voters. These series outlast a change
      # of leader or of address. Alerts look back 2 minutes at those that only a leader reports, so an election restarts no timer.
      - record: raft:max
        expr: |
          max without (
            instance, pod, node, host, hostname, zone, rack, version, kubernetes_pod_name, kubernetes_node, pod_template_hash,
            controller_revision_hash, statefulset_kubernetes_io_pod_name, apps_kubernetes_io_pod_index, app_kubernetes_io_version, helm_sh_chart
          ) (
            label_replace({__name__=~"raft_(node:.+|has_leader|is_leader|optional|voters|term|commit_index|other_groups|quota_used_ratio)"},
              "metric", "$1", "__name__", "raft_(.+)")
            or label_replace({__name__=~"raft_(backup_(overdue|failing)|pool_(up|lacking|backups_behind)|lock_held_seconds)"},
              "metric", "$1", "__name__", "raft_(.+)")
            or label_replace({__name__=~"raft_(queue_(items|paused|held_keys|.+_seconds)|cron_(jobs_ahead|expiries|overdue_seconds|oldest_run_seconds))"},
              "metric", "$1", "__name__", "raft_(.+)")
          )

      # 1 if all targets of a deployment answer, otherwise 0. Absent if it has no targets.
      - record: raft:all_up
        expr: |
          min without (
            instance, pod, node, host, hostname, zone, rack, version, kubernetes_pod_name, kubernetes_node, pod_template_hash,
            controller_revision_hash, statefulset_kubernetes_io_pod_name, apps_kubernetes_io_pod_index, app_kubernetes_io_version, helm_sh_chart
          ) (up)

      # The namespaces and pools of silent nodes, if they still existed when the silence began. It reads the last results of later rules.
      - record: raft:silent
        expr: |
          max without (metric) (raft:max{metric="node:silent"}) and (raft:silent or raft:has_leader or raft:pool_up)
          unless ignoring (namespace) raft:all_up == 1 unless ignoring (exported_namespace) raft:all_up == 1
          unless ignoring (pool) raft:all_up == 1

      # The same, except those that another node has dropped since, as after a deletion. That node must keep answering, because a node
      # that stops drops them too.
      - record: raft:lost
        expr: raft:silent unless max without (metric) (raft:max{metric="node:dropped_at"}) > raft:silent

      # 1 if a member knows a leader, 0 if none does, and -1 if the last member has fallen silent. The rule reads its own last result.
      # It forgets a namespace when all targets answer without it, or when the deployment has had no target for an hour.
      - record: raft:has_leader
        expr: |
          max without (metric) (raft:max{metric="has_leader"})
          or (
            last_over_time(raft:has_leader[4m]) * 0 - 1 and raft:lost
            or raft:has_leader == -1 and ignoring (namespace) last_over_time(raft:all_up[60m])
            or raft:has_leader == -1 and ignoring (exported_namespace) last_over_time(raft:all_up[60m])
          ) unless ignoring (namespace) raft:all_up == 1 unless ignoring (exported_namespace) raft:all_up == 1

      # The same for the directory of a pool.
      - record: raft:pool_up
        expr: |
          max without (metric) (raft:max{metric="pool_up"})
          or (
            last_over_time(raft:pool_up[4m]) * 0 - 1 and raft:lost
            or raft:pool_up == -1 and ignoring (pool) last_over_time(raft:all_up[60m])
          ) unless ignoring (pool) raft:all_up == 1

      # A namespace stays optional while its members are silent.
      - record: raft:optional
        expr: max without (metric) (raft:max{metric="optional"}) or raft:optional and raft:has_leader == -1

      - alert: RaftNoLeader
        expr: raft:has_leader < 1 unless raft:optional
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ or $labels.exported_namespace $labels.namespace }} has no leader'
          description: Nothing can be written. A majority of the voters is down, or cannot reach each other. Or Prometheus reaches no member.

      - alert: RaftOptionalNoLeader
        expr: raft:has_leader < 1 and raft:optional
        # Longer than a rolling update that adds or drops the namespace.
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: The optional namespace {{ or $labels.exported_namespace $labels.namespace }} has no leader
          description: Its calls wait. A rolling update that adds or drops it has not ended, or a majority of its voters is down.

      - alert: RaftNoFaultTolerance
        expr: |
          max without (metric) (raft:max{metric="node:no_fault_tolerance"})
          and max without (metric) (max_over_time(raft:max{metric="voters"}[10080m])) > 2
        # The voters of the last week count, because a group removes a dead one after a day, and a restore begins with one.
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: No more voter of {{ or $labels.exported_namespace $labels.namespace }} may fail
          description: Run "raftmesh status" for the cause, such as a missing node, a full disk or a single relay. Do not stop any other node before that.

      - alert: RaftGroupFailed
        expr: raft_failed == 1 or last_over_time(raft_failed[5m]) == 1 and on (job, instance) up == 0
        # The alerts about one node look back while it is down, because their cause may also crash it.
        labels: { severity: critical }
        annotations:
          summary: '{{ or $labels.exported_namespace $labels.namespace }} has failed on {{ $labels.instance }}'
          description: The log of the node has the cause. Remove the cause, and restart the node.

      - alert: RaftDamage
        expr: raft_damaged == 1 or last_over_time(raft_damaged[5m]) == 1 and on (job, instance) up == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ or $labels.exported_namespace $labels.namespace }} is damaged on {{ $labels.instance }}, and is not repaired'
          description: '"raftmesh status" on that node says what the repair waits for. See docs/operating/damage.md.'

      - alert: RaftSnapshotFailing
        expr: raft_snapshot_failing == 1 or last_over_time(raft_snapshot_failing[5m]) == 1 and on (job, instance) up == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot take a snapshot of {{ or $labels.exported_namespace $labels.namespace }}'
          description: 'Its log grows. "raftmesh status" on that node shows the error of the state machine.'

      - alert: RaftDigestFailing
        expr: raft_digest_failing == 1 or last_over_time(raft_digest_failing[5m]) == 1 and on (job, instance) up == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot compare its state of {{ or $labels.exported_namespace $labels.namespace }}'
          description: '"raftmesh status" on that node shows the error of the state machine. Mend it, and run "raftmesh verify".'

      - alert: RaftRepaired
        expr: |
          increase(raft_repairs_total[60m]) > 0
          or max_over_time(raft_repairs_total[60m]) > 0 unless last_over_time(raft_repairs_total[60m] offset 60m)
        # After a repair at the start of a node, the first sample is 1 already.
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has repaired damaged data of {{ or $labels.exported_namespace $labels.namespace }}'
          description: Nothing is lost. Check the disk and the memory of that machine.

      - alert: RaftDiskShort
        expr: raft_disk{what="short"} == 1 or last_over_time(raft_disk{what="short"}[5m]) == 1 and on (job, instance) up == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has less free disk space than its reserve'
          description: Groups that need this node refuse writes. Delete data, or enlarge the disk. See docs/operating/disk-space.md.

      - alert: RaftTwoGroups
        expr: |
          max without (metric) (raft:max{metric="other_groups"}) > 0
          or max without (metric) (max_over_time(raft:max{metric="other_groups"}[2m])) > 0
          and ignoring (alertname, alertstate, severity) ALERTS{alertname="RaftTwoGroups", alertstate="firing"}
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: There are two groups with the name {{ or $labels.exported_namespace $labels.namespace }}
          description: They share no data. See docs/operating/two-groups.md.

      - alert: RaftManyLeaderChanges
        expr: |
          max without (metric) (raft:max{metric="node:leader_changes"}) > 5
          or max without (metric) (changes(raft:max{metric="term"}[15m])) > 5
        # The term also counts the changes that were seen by nodes which have been replaced since.
        # As long as the range, so that one burst does not count. A deploy and its rollback hand leadership over about six times.
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ or $labels.exported_namespace $labels.namespace }} changes its leader again and again'
          description: The nodes or the network between them may be overloaded. Compare the latencies with the preset of timeouts.

      - alert: RaftMemberFarBehind
        expr: |
          max without (metric) (raft:max{metric="commit_index"}) - ignoring (
            instance, pod, node, host, hostname, zone, rack, version, kubernetes_pod_name, kubernetes_node, pod_template_hash,
            controller_revision_hash, statefulset_kubernetes_io_pod_name, apps_kubernetes_io_pod_index, app_kubernetes_io_version, helm_sh_chart
          ) group_right () last_over_time(raft_applied_index[1m]) > 10000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is far behind in {{ or $labels.exported_namespace $labels.namespace }}'
          description: Its disk or CPU may be too slow for the writes of this namespace.

      - alert: RaftQuotaNearlyUsed
        expr: max without (metric) (last_over_time(raft:max{metric="quota_used_ratio"}[2m])) > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ or $labels.exported_namespace $labels.namespace }} has used {{ $value | humanizePercentage }} of its quota'
          description: At the quota, writes that add data are refused. Delete data, or raise it with "raftmesh quota".

      - alert: RaftCronJobAhead
        expr: max without (metric) (max_over_time(raft:max{metric="cron_jobs_ahead"}[2m])) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} cron jobs of {{ or $labels.exported_namespace $labels.namespace }} rest, because a clock was ahead'
          description: Correct the clocks of the nodes. "raftmesh cron ls" marks the jobs, and "raftmesh cron rewind" lets one go on.

      - alert: RaftCronJobOverdue
        expr: max without (metric) (max_over_time(raft:max{metric="cron_overdue_seconds"}[2m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The cron job {{ $labels.cron_job }} of {{ or $labels.exported_namespace $labels.namespace }} is due and has no worker
          description: Start a worker for it. If the job is no longer needed, pause or remove it.

      - alert: RaftQueueUnattended
        expr: |
          max without (metric) (last_over_time(raft:max{metric="queue_unattended_seconds"}[2m])) > 300
          or max without (metric) (max_over_time(raft:max{metric="queue_unattended_seconds"}[2m])) > 0
          and ignoring (alertname, alertstate, severity) ALERTS{alertname="RaftQueueUnattended"}
          unless (
            max without (metric) (raft:max{metric="node:queue_unattended_seconds:resets"})
            unless ignoring (metric, queue) changes(raft:max{metric="term"}[3m]) > 0
          )
        # A queue that is paused, held back by its rate, or busy is not unattended.
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Nobody takes the items of the queue {{ $labels.queue }} of {{ or $labels.exported_namespace $labels.namespace }}
          description: Start a consumer, and check that it uses this name. If the items are meant to wait, pause the queue.

      - alert: RaftQueueBacklog
        expr: |
          max without (metric) (last_over_time(raft:max{metric="queue_oldest_ready_seconds"}[2m])) > 600
          unless max without (metric) (last_over_time(raft:max{metric="queue_paused"}[2m])) == 1
        # Raise the limit if items may wait longer.
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: An item of the queue {{ $labels.queue }} of {{ or $labels.exported_namespace $labels.namespace }} has been ready for {{ $value | humanizeDuration }}
          description: Its consumers do not keep up. Start more of them, or find out what slows their handlers down.

      - alert: RaftLockHeldLong
        expr: max without (metric) (last_over_time(raft:max{metric="lock_held_seconds"}[2m])) > 1800
        # Leave out the locks that are meant to be held for long, as in raft:max{metric="lock_held_seconds", lock!="singleton"}.
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The lock {{ $labels.lock }} of {{ or $labels.exported_namespace $labels.namespace }} has been held for {{ $value | humanizeDuration }}
          description: Its holder hangs, or has forgotten to release it. "raftmesh lock ls" names the holder.

      - alert: RaftCronRunStuck
        expr: |
          max without (metric) (last_over_time(raft:max{metric="cron_oldest_run_seconds"}[2m])) > 1800
          or max without (metric) (max_over_time(raft:max{metric="cron_oldest_run_seconds"}[2m])) > 0
          and ignoring (alertname, alertstate, severity) ALERTS{alertname="RaftCronRunStuck"}
          unless (
            max without (metric) (raft:max{metric="node:cron_oldest_run_seconds:resets"})
            unless ignoring (metric, cron_job) changes(raft:max{metric="term"}[3m]) > 0
          )
        # Raise the limit if healthy work takes longer.
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A run of the cron job {{ $labels.cron_job }} of {{ or $labels.exported_namespace $labels.namespace }} has not ended in 30 minutes
          description: Its handler hangs or keeps failing. The dashboard shows the run.

      - alert: RaftCronRunLosesWorkers
        expr: max without (metric) (max_over_time(raft:max{metric="cron_expiries"}[10m])) >= 2
        # Only the leader has the metric, and it may be among the lost workers. So the rule looks back, and does not wait.
        labels: { severity: warning }
        annotations:
          summary: The cron job {{ $labels.cron_job }} of {{ or $labels.exported_namespace $labels.namespace }} has lost {{ $value }} workers in a row
          description: Its handler ends or blocks its process. Pause the job, and give it maxExpiries.

      - alert: RaftQueueItemStuck
        expr: |
          max without (metric) (last_over_time(raft:max{metric="queue_oldest_taken_seconds"}[2m])) > 1800
          or max without (metric) (max_over_time(raft:max{metric="queue_oldest_taken_seconds"}[2m])) > 0
          and ignoring (alertname, alertstate, severity) ALERTS{alertname="RaftQueueItemStuck"}
          unless (
            max without (metric) (raft:max{metric="node:queue_oldest_taken_seconds:resets"})
            unless ignoring (metric, queue) changes(raft:max{metric="term"}[3m]) > 0
          )
        # Raise the limit if healthy work takes longer.
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: An attempt in the queue {{ $labels.queue }} of {{ or $labels.exported_namespace $labels.namespace }} has not ended in 30 minutes
          description: A handler probably hangs. Restart its consumer, and give it a timeout.

      - alert: RaftQueueDeadLetters
        expr: max without (metric, state) (last_over_time(raft:max{metric="queue_items", state="dead"}[2m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The queue {{ $labels.queue }} of {{ or $labels.exported_namespace $labels.namespace }} has {{ $value }} dead letters
          description: The dashboard shows their errors. Remove the cause, and then retry or delete them.

      - alert: RaftQueueKeyHeld
        expr: max without (metric) (last_over_time(raft:max{metric="queue_held_keys"}[2m])) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Dead letters hold {{ $value }} keys of the queue {{ $labels.queue }} of {{ or $labels.exported_namespace $labels.namespace }}
          description: No later item with such a key is handled. Remove the cause, and then retry or delete the dead letters.

      - alert: RaftBackupOverdue
        expr: max without (metric) (max_over_time(raft:max{metric=~"backup_overdue|backup_failing"}[2m])) == 1
        # An unchanged namespace is never overdue, however old its backup is.
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The backups of {{ or $labels.exported_namespace $labels.namespace }} are overdue or failing
          description: '"raftmesh status" shows the last backup and the last failure. See docs/guide/backups.md.'

      - alert: RaftBackupsStopped
        expr: |
          max without (metric) (max_over_time(raft:max{metric="backup_overdue"}[1440m]))
          and max without (metric) (max_over_time(raft:max{metric="is_leader"}[2m])) == 1
          unless max without (metric) (raft:max{metric="backup_overdue"})
        # Members without the option report nothing once all of them have been down together.
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: No member of {{ or $labels.exported_namespace $labels.namespace }} makes backups any more
          description: A deploy or a rollback has probably lost the option "backups". If you meant that, this alert ends after a day.

      - alert: RaftPoolBackupsBehind
        expr: max without (metric) (max_over_time(raft:max{metric="pool_backups_behind"}[2m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The backups of {{ $value }} namespaces of {{ $labels.pool }} are overdue or failing
          description: '"raftmesh pool status" has their names and the cause.'

      - alert: RaftPoolLacksCopies
        expr: max without (metric) (max_over_time(raft:max{metric="pool_lacking"}[2m])) > 0
        # Longer than the pool's repairAfter, because a repair begins only then.
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} namespaces of {{ $labels.pool }} lack a copy'
          description: '"raftmesh pool status" lists them with the alarms. Start the missing nodes again, or add new ones.'

      - alert: RaftPoolNoDirectory
        expr: raft:pool_up < 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No node can read the directory of {{ $labels.pool }}
          description: Nothing is created, moved or repaired. Start the missing members of the directory again.

      - alert: RaftNodeDown
        expr: up{job="raftmesh"} == 0 or up == 0 and last_over_time(raft_namespaces[10080m])
        # In a job with another name, a target counts once it has answered as a node.
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} does not answer'
