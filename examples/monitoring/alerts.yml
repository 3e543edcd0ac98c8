# Alert rules for Prometheus. Add this file to `rule_files`. docs/troubleshooting.md has a runbook for each alert.
#
# A scraper in Kubernetes puts the namespace of the pod into the label `namespace`, and renames that of raftmesh to `exported_namespace`.
# The rules use both labels, so they work with either kind of scraper.
groups:
  - name: raftmesh
    rules:
      - alert: RaftNoLeader
        expr: max by (namespace, exported_namespace) (raft_has_leader) == 0 unless max by (namespace, exported_namespace) (raft_optional)
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ or $labels.exported_namespace $labels.namespace }} has no leader'
          description: Nothing can be written. A majority of the voters is down, or cannot reach each other.

      - alert: RaftOptionalNoLeader
        expr: max by (namespace, exported_namespace) (raft_has_leader) == 0 and max by (namespace, exported_namespace) (raft_optional)
        # Longer than a rolling update that adds or drops the namespace.
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: The optional namespace {{ or $labels.exported_namespace $labels.namespace }} has no leader
          description: Its calls wait. A rolling update that adds or drops it has not ended, or a majority of its voters is down.

      - alert: RaftNoFaultTolerance
        expr: min by (namespace, exported_namespace) (raft_fault_tolerance >= 0) == 0 and max by (namespace, exported_namespace) (max_over_time(raft_voters[10080m])) > 2
        # The voters of the last week count, because a group removes a dead one after a day, and a restore begins with one.
        # A value below 0 may be only the view of a node that is cut off. RaftNoLeader reports a lost majority.
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: No more voter of {{ or $labels.exported_namespace $labels.namespace }} may fail
          description: Run "raftmesh status" for the cause, such as a missing node, a full disk or a single relay. Do not stop any other node before that.

      - alert: RaftGroupFailed
        expr: raft_failed == 1
        labels: { severity: critical }
        annotations:
          summary: '{{ or $labels.exported_namespace $labels.namespace }} has failed on {{ $labels.instance }}'
          description: The log of the node has the cause. Remove the cause, and restart the node.

      - alert: RaftDamage
        expr: raft_damaged == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ or $labels.exported_namespace $labels.namespace }} is damaged on {{ $labels.instance }}, and is not repaired'
          description: '"raftmesh status" on that node says what the repair waits for. See docs/operating/damage.md.'

      - alert: RaftSnapshotFailing
        expr: raft_snapshot_failing == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot take a snapshot of {{ or $labels.exported_namespace $labels.namespace }}'
          description: 'Its log grows. "raftmesh status" on that node shows the error of the state machine.'

      - alert: RaftDigestFailing
        expr: raft_digest_failing == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot compare its state of {{ or $labels.exported_namespace $labels.namespace }}'
          description: '"raftmesh status" on that node shows the error of the state machine. Mend it, and run "raftmesh verify".'

      - alert: RaftRepaired
        expr: increase(raft_repairs_total[60m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has repaired damaged data of {{ or $labels.exported_namespace $labels.namespace }}'
          description: Nothing is lost. Check the disk and the memory of that machine.

      - alert: RaftDiskShort
        expr: raft_disk{what="short"} == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has less free disk space than its reserve'
          description: Groups that need this node refuse writes. Delete data, or enlarge the disk. See docs/operating/disk-space.md.

      - alert: RaftTwoGroups
        expr: max by (namespace, exported_namespace) (raft_other_groups) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: There are two groups with the name {{ or $labels.exported_namespace $labels.namespace }}
          description: They share no data. See docs/operating/two-groups.md.

      - alert: RaftManyLeaderChanges
        expr: max by (namespace, exported_namespace) (increase(raft_leadership_changes_total[15m])) > 5
        # As long as the range, so that one burst does not count. A deploy and its rollback hand leadership over about six times.
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ or $labels.exported_namespace $labels.namespace }} changes its leader again and again'
          description: The nodes or the network between them may be overloaded. Compare the latencies with the preset of timeouts.

      - alert: RaftMemberFarBehind
        expr: max by (namespace, exported_namespace) (raft_commit_index) - on (namespace, exported_namespace) group_right () raft_applied_index > 10000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is far behind in {{ or $labels.exported_namespace $labels.namespace }}'
          description: Its disk or CPU may be too slow for the writes of this namespace.

      - alert: RaftQuotaNearlyUsed
        expr: max by (namespace, exported_namespace) (raft_quota_used_ratio) > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ or $labels.exported_namespace $labels.namespace }} has used {{ $value | humanizePercentage }} of its quota'
          description: At the quota, writes that add data are refused. Delete data, or raise it with "raftmesh quota".

      - alert: RaftCronJobAhead
        expr: raft_cron_jobs_ahead > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} cron jobs of {{ or $labels.exported_namespace $labels.namespace }} rest, because a clock was ahead'
          description: Correct the clocks of the nodes. "raftmesh cron ls" marks the jobs, and "raftmesh cron rewind" lets one go on.

      - alert: RaftCronJobOverdue
        expr: max by (namespace, exported_namespace, cron_job) (raft_cron_overdue_seconds) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The cron job {{ $labels.cron_job }} of {{ or $labels.exported_namespace $labels.namespace }} is due and has no worker
          description: Start a worker for it. If the job is no longer needed, pause or remove it.

      - alert: RaftQueueUnattended
        expr: max by (namespace, exported_namespace, queue) (raft_queue_unattended_seconds) > 300
        # A queue that is paused, held back by its rate, or busy is not unattended.
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Nobody takes the items of the queue {{ $labels.queue }} of {{ or $labels.exported_namespace $labels.namespace }}
          description: Start a consumer, and check that it uses this name. If the items are meant to wait, pause the queue.

      - alert: RaftQueueBacklog
        expr: max by (namespace, exported_namespace, queue) (raft_queue_oldest_ready_seconds) > 600 unless max by (namespace, exported_namespace, queue) (raft_queue_paused) == 1
        # Raise the limit if items may wait longer.
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: An item of the queue {{ $labels.queue }} of {{ or $labels.exported_namespace $labels.namespace }} has been ready for {{ $value | humanizeDuration }}
          description: Its consumers do not keep up. Start more of them, or find out what slows their handlers down.

      - alert: RaftLockHeldLong
        expr: max by (namespace, exported_namespace, lock) (raft_lock_held_seconds) > 1800
        # Leave out the locks that are meant to be held for long, as in raft_lock_held_seconds{lock!="singleton"}.
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The lock {{ $labels.lock }} of {{ or $labels.exported_namespace $labels.namespace }} has been held for {{ $value | humanizeDuration }}
          description: Its holder hangs, or has forgotten to release it. "raftmesh lock ls" names the holder.

      - alert: RaftCronRunStuck
        expr: max by (namespace, exported_namespace, cron_job) (raft_cron_oldest_run_seconds) > 1800
        # Raise the limit if healthy work takes longer.
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A run of the cron job {{ $labels.cron_job }} of {{ or $labels.exported_namespace $labels.namespace }} has not ended in 30 minutes
          description: Its handler hangs or keeps failing. The dashboard shows the run.

      - alert: RaftCronRunLosesWorkers
        expr: max by (namespace, exported_namespace, cron_job) (max_over_time(raft_cron_expiries[10m])) >= 2
        # Only the leader has the metric, and it may be among the lost workers. So the rule looks back, and does not wait.
        labels: { severity: warning }
        annotations:
          summary: The cron job {{ $labels.cron_job }} of {{ or $labels.exported_namespace $labels.namespace }} has lost {{ $value }} workers in a row
          description: Its handler ends or blocks its process. Pause the job, and give it maxExpiries.

      - alert: RaftQueueItemStuck
        expr: max by (namespace, exported_namespace, queue) (raft_queue_oldest_taken_seconds) > 1800
        # Raise the limit if healthy work takes longer.
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: An attempt in the queue {{ $labels.queue }} of {{ or $labels.exported_namespace $labels.namespace }} has not ended in 30 minutes
          description: A handler probably hangs. Restart its consumer, and give it a timeout.

      - alert: RaftQueueDeadLetters
        expr: max by (namespace, exported_namespace, queue) (raft_queue_items{state="dead"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The queue {{ $labels.queue }} of {{ or $labels.exported_namespace $labels.namespace }} has {{ $value }} dead letters
          description: The dashboard shows their errors. Remove the cause, and then retry or delete them.

      - alert: RaftBackupOverdue
        expr: max by (namespace, exported_namespace) (raft_backup_overdue) == 1 or max by (namespace, exported_namespace) (raft_backup_failing) == 1
        # An unchanged namespace is never overdue, however old its backup is.
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The backups of {{ or $labels.exported_namespace $labels.namespace }} are overdue or failing
          description: '"raftmesh status" shows the last backup and the last failure. See docs/guide/backups.md.'

      - alert: RaftBackupsStopped
        expr: max by (namespace, exported_namespace) (max_over_time(raft_backup_overdue[1440m])) and max by (namespace, exported_namespace) (raft_is_leader == 1) unless max by (namespace, exported_namespace) (raft_backup_overdue)
        # Members without the option report nothing once all of them have been down together.
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: No member of {{ or $labels.exported_namespace $labels.namespace }} makes backups any more
          description: A deploy or a rollback has probably lost the option "backups". If you meant that, this alert ends after a day.

      - alert: RaftPoolBackupsBehind
        expr: max by (pool) (raft_pool_backups_behind) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The backups of {{ $value }} namespaces of {{ $labels.pool }} are overdue or failing
          description: '"raftmesh pool status" has their names and the cause.'

      - alert: RaftPoolLacksCopies
        expr: max by (pool) (raft_pool_lacking) > 0
        # Longer than the pool's repairAfter, because a repair begins only then.
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} namespaces of {{ $labels.pool }} lack a copy'
          description: '"raftmesh pool status" lists them with the alarms. Start the missing nodes again, or add new ones.'

      - alert: RaftPoolNoDirectory
        expr: max by (pool) (raft_pool_up) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No node can read the directory of {{ $labels.pool }}
          description: Nothing is created, moved or repaired. Start the missing members of the directory again.

      - alert: RaftNodeDown
        expr: up{job="raftmesh"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} does not answer'
