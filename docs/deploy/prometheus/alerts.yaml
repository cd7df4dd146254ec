# docs/reference/alerts.md says what to do about each alert. Jobs and the label `cluster` are those of prometheus.yaml.
groups:
  - name: nitrostate-nodes
    rules:
      - alert: NitroStateDown
        expr: up{job=~"nitrostate-(node|gateway|runner)"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} of {{ $labels.job }} does not answer.'
      - alert: NitroStateNoLeader
        expr: nitrostate_server_has_leader{job="nitrostate-node"} == 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} knows no leader, so it takes no writes.'
      - alert: NitroStateLeadershipMoves
        expr: increase(nitrostate_server_leader_changes_total{job="nitrostate-node"}[15m]) > 3
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has seen more than 3 changes of the leader in 15 minutes.'
      - alert: NitroStateMemberAway
        # Replicas that have departed without a vote are not missed. Members of 0.3.0 and earlier do not report them.
        expr: |
          nitrostate_network_peers_connected{job="nitrostate-node"} < (
            nitrostate_network_peers{job="nitrostate-node"} - nitrostate_network_peers_departed{job="nitrostate-node"}
            or nitrostate_network_peers{job="nitrostate-node"}
          )
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} does not reach all other members.'
      - alert: NitroStateFallingBehind
        expr: |
          nitrostate_server_proposals_committed_index{job="nitrostate-node"}
          - nitrostate_server_proposals_applied_index{job="nitrostate-node"} > 10000
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} does not apply entries as fast as they are committed.'
      - alert: NitroStateNotFlushed
        expr: |
          nitrostate_server_proposals_applied_index{job="nitrostate-node"}
          - nitrostate_disk_durable_applied_index{job="nitrostate-node"} > 100000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The state database of {{ $labels.instance }} does not keep up.'
      - alert: NitroStateCommandsPileUp
        expr: nitrostate_server_proposals_pending{job="nitrostate-node"} > 10000
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'More than 10,000 commands wait at {{ $labels.instance }}.'
      - alert: NitroStateSlowDisk
        expr: |
          histogram_quantile(0.99, rate(nitrostate_disk_wal_fsync_duration_seconds_bucket{job="nitrostate-node"}[5m]))
          > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Writes to the log of {{ $labels.instance }} take more than 100 ms.'
      - alert: NitroStateSlowWatchers
        expr: nitrostate_watch_left_behind{job="nitrostate-node"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Watches at {{ $labels.instance }} wait for their readers.'
      - alert: NitroStateNothingIsFolded
        expr: |
          max by (cluster) (nitrostate_documents_updates{job="nitrostate-node"}) > 1000
          and sum by (cluster) (increase(nitrostate_documents_folds_total{job="nitrostate-node"}[15m])) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Documents of the cluster {{ $labels.cluster }} are not folded.'
      - alert: NitroStateWrongFold
        expr: increase(nitrostate_documents_folds_refused_total{job="nitrostate-node"}[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has folded a document wrongly, and has not kept the result.'
      - alert: NitroStateMemberLies
        expr: nitrostate_bft_members_accused{job="nitrostate-node"} > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has proof that a member has lied.'
      - alert: NitroStateFewHolders
        # One or two voters never have a holder to spare.
        expr: |
          nitrostate_draws_holders{job="nitrostate-node"} < nitrostate_draws_threshold{job="nitrostate-node"}
          or nitrostate_draws_holders{job="nitrostate-node"} == nitrostate_draws_threshold{job="nitrostate-node"}
          and nitrostate_draws_threshold{job="nitrostate-node"} > 1
          and nitrostate_network_peers{job="nitrostate-node"} > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} knows no more holders of the key of draws than a draw needs.'
      - alert: NitroStateCertificateEnds
        expr: nitrostate_trust_certificate_expiry_seconds{job="nitrostate-node"} < 86400 != 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'A certificate of {{ $labels.instance }} ends within a day.'
      - alert: NitroStateBlockedLoop
        expr: |
          histogram_quantile(0.99, rate(nitrostate_event_loop_lateness_seconds_bucket{job="nitrostate-node"}[5m]))
          > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Ticks of {{ $labels.instance }} are more than 100 ms late.'
      - alert: NitroStateMemory
        # A server is short at 55 % of its heap or 75 % of its memory. The lowest reading has the least garbage.
        expr: |
          min_over_time(nitrostate_memory_heap_used_bytes{job="nitrostate-node"}[10m])
          / (nitrostate_memory_heap_limit_bytes{job="nitrostate-node"} > 0) > 0.45
          or min_over_time(nitrostate_memory_used_bytes{job="nitrostate-node"}[10m])
          / (nitrostate_memory_limit_bytes{job="nitrostate-node"} > 0) > 0.65
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} will soon be short of memory.'
      - alert: NitroStateNearQuota
        expr: |
          max by (cluster) (
            nitrostate_store_size_bytes{job="nitrostate-node"}
            / (nitrostate_store_quota_bytes{job="nitrostate-node"} > 0) > 0.8
            or nitrostate_store_quota_keys_used{job="nitrostate-node"}
            / (nitrostate_store_quota_keys{job="nitrostate-node"} > 0) > 0.8
          )
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The state of the cluster {{ $labels.cluster }} takes more than 80 % of a quota.'
      - alert: NitroStateDiskFills
        expr: |
          nitrostate_disk_free_bytes{job="nitrostate-node"} < 5 * 1024 ^ 3
          and nitrostate_disk_free_bytes{job="nitrostate-node"} < 0.25 * nitrostate_disk_total_bytes{job="nitrostate-node"}
          or predict_linear(nitrostate_disk_free_bytes{job="nitrostate-node"}[30m], 4 * 3600) < 0
          and nitrostate_disk_free_bytes{job="nitrostate-node"} < 0.5 * nitrostate_disk_total_bytes{job="nitrostate-node"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.instance }} is nearly full, or will be within four hours.'
      - alert: NitroStateNoSpace
        expr: max by (cluster) (max_over_time(nitrostate_store_growth_blocked{job="nitrostate-node"}[2m])) > 0
        labels: { severity: critical }
        annotations:
          summary: 'The cluster {{ $labels.cluster }} refuses new data, because a quota is reached or members are short of disk or memory.'
      - alert: NitroStateWriteHangs
        expr: max_over_time(nitrostate_disk_pending_write_seconds{job="nitrostate-node"}[2m]) > 2
        labels: { severity: critical }
        annotations:
          summary: 'A write of {{ $labels.instance }} has waited more than 2 s for its disk.'
      - alert: NitroStateMemberLags
        expr: nitrostate_server_lag_entries{job="nitrostate-node"} > 1000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is more than 1,000 entries behind its cluster.'
      - alert: NitroStateDiverged
        expr: nitrostate_server_state_diverged{job="nitrostate-node"} > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} refuses requests, because its state differs from that of other members.'
      - alert: NitroStateLostWrites
        expr: nitrostate_server_lost_writes{job="nitrostate-node"} > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has acknowledged writes that its cluster has lost.'
      - alert: NitroStateSecondCluster
        expr: nitrostate_replicas_other_cluster{job="nitrostate-node"} > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has met another cluster, and may refuse writes until one is chosen.'
      - alert: NitroStateDamageFound
        expr: increase(nitrostate_scrub_damage_found_total{job="nitrostate-node"}[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has found damage on its disk within the last hour.'
      - alert: NitroStateDamageRemains
        expr: nitrostate_scrub_damaged{job="nitrostate-node"} > 0
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has damage on its disk that it has not repaired. Do not restart it.'
      - alert: NitroStateSnapshotsAgain
        expr: increase(nitrostate_snapshots_sent_total{job="nitrostate-node"}[1h]) > 5
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has sent more than 5 snapshots in an hour.'
      - alert: NitroStateSessionsNearLimit
        expr: nitrostate_store_sessions{job="nitrostate-node"} > 9000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has more than 9,000 of 10,000 client sessions.'
      - alert: NitroStateLeasesNearLimit
        expr: nitrostate_store_leases{job="nitrostate-node"} > 90000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has more than 90,000 of 100,000 leases.'
      - alert: NitroStateBackupOverdue
        expr: max by (cluster) (nitrostate_backup_overdue{job="nitrostate-node"}) == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'A backup of the cluster {{ $labels.cluster }} is overdue.'
      - alert: NitroStateBackupBehind
        # A member that is cut off does not hear of what the others ship.
        expr: |
          max by (cluster) (nitrostate_backup_behind{job="nitrostate-node"}) == 1
          unless on (cluster) (
            nitrostate_backup_behind{job="nitrostate-node"} == 0
            and nitrostate_backup_shipped_age_seconds{job="nitrostate-node"} >= 0
          )
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'The continuous backup of the cluster {{ $labels.cluster }} is behind.'
      - alert: NitroStateBackupsStopped
        expr: |
          max by (cluster) (nitrostate_backup_scheduled{job="nitrostate-node"})
          < max by (cluster) (max_over_time(nitrostate_backup_scheduled{job="nitrostate-node"}[1d]))
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'No member of the cluster {{ $labels.cluster }} makes backups any more.'
      - alert: NitroStateBackupsFail
        expr: increase(nitrostate_backup_failures_total{job="nitrostate-node"}[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: 'A backup has failed on {{ $labels.instance }}.'
      - alert: NitroStateJobFails
        expr: max by (cluster) (nitrostate_sync_jobs_failing{job="nitrostate-node"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A scheduled job of the cluster {{ $labels.cluster }} fails.'
      - alert: NitroStateJobOverdue
        expr: max by (cluster) (nitrostate_sync_jobs_overdue{job="nitrostate-node"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A scheduled job of the cluster {{ $labels.cluster }} is overdue.'
      # A member that is cut off still has jobs that are long done, so these two leave it out.
      - alert: NitroStateQueueJobsFailed
        expr: |
          max by (cluster) (
            nitrostate_queue_jobs_failed{job="nitrostate-node"}
            and max_over_time(nitrostate_server_has_leader{job="nitrostate-node"}[2m]) == 1
          ) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A queue of the cluster {{ $labels.cluster }} has failed jobs.'
      - alert: NitroStateQueueJobOld
        expr: |
          max by (cluster) (
            nitrostate_queue_oldest_job_age_seconds{job="nitrostate-node"}
            and max_over_time(nitrostate_server_has_leader{job="nitrostate-node"}[2m]) == 1
          ) > 900
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A queue of the cluster {{ $labels.cluster }} has a job that was due over 15 minutes ago.'
  - name: nitrostate-services
    rules:
      - alert: NitroStateServicesNotReady
        expr: |
          nitrostate_runner_instances_ready{job="nitrostate-runner"}
          < nitrostate_runner_instances{job="nitrostate-runner"}
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'Instances of services under the runner {{ $labels.instance }} are not ready.'
      - alert: NitroStateServicesCrash
        expr: increase(nitrostate_runner_crashes_total{job="nitrostate-runner"}[15m]) > 3
        labels: { severity: warning }
        annotations:
          summary: 'Services under the runner {{ $labels.instance }} end again and again.'
      - alert: NitroStateServicesFailed
        expr: sum by (cluster) (nitrostate_runner_services_failed{job="nitrostate-runner"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Services of the cluster {{ $labels.cluster }} are not as they are wanted.'
      - alert: NitroStateNoPlanner
        expr: sum by (cluster) (nitrostate_runner_is_planner{job="nitrostate-runner"}) == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: 'No runner of the cluster {{ $labels.cluster }} plans.'
      - alert: NitroStateCallsFail
        expr: |
          sum by (cluster, namespace, service) (
            rate(nitrostate_gateway_requests_total{job="nitrostate-gateway", status=~"5.."}[5m])
          ) / sum by (cluster, namespace, service) (
            rate(nitrostate_gateway_requests_total{job="nitrostate-gateway"}[5m])
          ) > 0.05
          or sum by (cluster, namespace, service) (
            rate(nitrostate_gateway_call_results_total{job="nitrostate-gateway", status=~"5.."}[5m])
          ) / sum by (cluster, namespace, service) (
            rate(nitrostate_gateway_call_results_total{job="nitrostate-gateway"}[5m])
          ) > 0.05
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'More than 5 % of the requests for {{ $labels.namespace }}/{{ $labels.service }} fail.'
