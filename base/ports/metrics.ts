/**
 * The port for recording metrics, and the table of all metrics. Their names are part of the public contract:
 * `docs/reference/metrics.md` is tested against {@link metricTable}. The server renders them in Prometheus text format.
 */

type Kind = 'counter' | 'gauge' | 'histogram'
type Row = readonly [kind: Kind, help: string]

/** Every metric that exists. A name ends with its unit. */
export const metricTable = {
  nitrostate_server_has_leader: ['gauge', '1 if this node knows a leader.'],
  nitrostate_server_is_leader: ['gauge', '1 if this node leads.'],
  nitrostate_server_leader_changes_total: ['counter', 'Leader changes seen.'],
  nitrostate_replicas_voter_changes_total: [
    'counter',
    'Changes of the voters that this member made as the leader of discovered replicas.',
  ],
  nitrostate_replicas_removals_total: [
    'counter',
    'Absent learners that this member removed as the leader of discovered replicas.',
  ],
  nitrostate_replicas_other_cluster: [
    'gauge',
    '1 while this replica knows of another cluster at the addresses of discover, or has its alarm.',
  ],
  nitrostate_server_proposals_committed_index: ['gauge', 'Highest log index known committed.'],
  nitrostate_server_proposals_applied_index: ['gauge', 'Highest log index applied.'],
  nitrostate_server_lag_entries: ['gauge', 'Committed entries that this member is known not to have applied yet.'],
  nitrostate_server_lost_writes: [
    'gauge',
    '1 while this member refuses requests because it has acknowledged writes that its cluster has lost.',
  ],
  nitrostate_server_state_diverged: [
    'gauge',
    '1 while this member refuses requests because its state differs from others.',
  ],
  nitrostate_server_proposals_pending: ['gauge', 'Commands waiting for their outcome.'],
  nitrostate_server_proposals_failed_total: [
    'counter',
    'Commands that failed without a result from the state machine.',
  ],
  nitrostate_server_commands_total: ['counter', 'Commands applied by the machine.'],
  nitrostate_server_reads_total: ['counter', 'Queries answered, of every consistency.'],
  nitrostate_server_leased_reads_total: ['counter', 'Reads that this member has taken under a read lease.'],
  nitrostate_server_has_read_lease: ['gauge', '1 while this member holds a read lease.'],
  nitrostate_server_read_lease_wait_seconds_total: [
    'counter',
    'Time for which this leader has held back entries that a majority had, because of read leases.',
  ],
  nitrostate_server_connections: ['gauge', 'Open client connections.'],
  nitrostate_server_connections_refused_total: [
    'counter',
    'Connections that were refused because the node had too many, or too few file descriptors left.',
  ],
  nitrostate_server_term: ['gauge', 'Current term.'],
  nitrostate_disk_wal_fsync_duration_seconds: ['histogram', 'Time of one durable log write.'],
  nitrostate_disk_wal_bytes_total: ['counter', 'Bytes written to the log.'],
  nitrostate_disk_flush_duration_seconds: ['histogram', 'Time of one state flush.'],
  nitrostate_disk_free_bytes: ['gauge', 'Free bytes on the disk of the data directory, without the reserve.'],
  nitrostate_disk_total_bytes: ['gauge', 'Size of the disk of the data directory.'],
  nitrostate_memory_heap_used_bytes: [
    'gauge',
    "Size of the heap's old generation, garbage included. With --max-old-space-size, the key index counts too.",
  ],
  nitrostate_memory_heap_limit_bytes: ['gauge', 'Size of the old generation at which the process dies.'],
  nitrostate_memory_used_bytes: ['gauge', 'Resident memory of the process, without the page cache.'],
  nitrostate_memory_limit_bytes: ['gauge', 'Memory limit of the container, or else the memory of the machine.'],
  nitrostate_disk_pending_write_seconds: [
    'gauge',
    'How long the oldest write to the disk that has not ended has been running.',
  ],
  nitrostate_disk_durable_applied_index: ['gauge', 'Highest index whose effects are on disk.'],
  nitrostate_store_keys: ['gauge', 'Keys in the store.'],
  nitrostate_store_revision: ['gauge', 'Current revision.'],
  nitrostate_store_sessions: ['gauge', 'Client sessions known to the machine.'],
  nitrostate_store_leases: ['gauge', 'Leases that count against the limit, which those of expiring keys do not.'],
  nitrostate_store_streams: ['gauge', 'Streams of events.'],
  nitrostate_store_stream_bytes: ['gauge', 'Total size of the events that all streams retain.'],
  nitrostate_store_size_bytes: ['gauge', 'Size of the state without its history, as the quota counts it.'],
  nitrostate_store_history_bytes: ['gauge', 'Size of the replaced and deleted records that the histories keep.'],
  nitrostate_store_quota_bytes: ['gauge', 'The setting quotaBytes; 0 for no quota.'],
  nitrostate_store_quota_keys: ['gauge', 'The setting quotaKeys; 0 for no quota.'],
  nitrostate_store_quota_keys_used: ['gauge', 'Keys, documents, streams and leases, as the quota counts them.'],
  nitrostate_store_growth_blocked: [
    'gauge',
    '1 while the cluster takes no new data because a quota is reached or members are short of disk or memory.',
  ],
  nitrostate_store_deployed_programs: ['gauge', 'Programs that are deployed as WebAssembly.'],
  nitrostate_program_calls_total: [
    'counter',
    'Calls and queries of deployed programs that ran on this node, by `program` and `outcome`.',
  ],
  nitrostate_program_fuel_total: ['counter', 'Fuel used by deployed programs, by `program`.'],
  nitrostate_program_time_seconds_total: ['counter', 'Time that deployed programs have taken, by `program`.'],
  nitrostate_program_waits_total: ['counter', 'Calls and queries that could not run at once, by `program`.'],
  nitrostate_program_refused_total: [
    'counter',
    'Calls and queries refused after waiting for their share of execution time, by `program`.',
  ],
  nitrostate_program_method_calls_total: [
    'counter',
    'Calls and queries that ran on this node, by `program` and `method`.',
  ],
  nitrostate_program_method_failures_total: [
    'counter',
    'Calls and queries that ended with an error, by `program` and `method`.',
  ],
  nitrostate_program_method_time_seconds_total: [
    'counter',
    'Time that calls and queries have taken, by `program` and `method`.',
  ],
  nitrostate_store_draws: ['gauge', 'Names for which a draw (random beacon value) was made.'],
  nitrostate_draws_signed_total: ['counter', 'Draws whose partial signatures this node has combined.'],
  nitrostate_draws_holders: ['gauge', 'Members that hold a share of the threshold key for draws.'],
  nitrostate_draws_threshold: ['gauge', 'Key shares needed for a draw.'],
  nitrostate_draws_faults_total: ['counter', 'Invalid key shares and partial signatures received from other members.'],
  nitrostate_store_documents: ['gauge', 'Documents in the store.'],
  nitrostate_documents_updates: ['gauge', 'Document updates not yet folded (compacted), excluding Yjs.'],
  nitrostate_documents_updates_bytes: ['gauge', 'Total size of the unfolded document updates, excluding Yjs.'],
  nitrostate_documents_folds_total: [
    'counter',
    'Documents that this node folded as the leader, or on BFT in its turn.',
  ],
  nitrostate_documents_folds_refused_total: [
    'counter',
    'Folds that failed verification and did not enter the log. On BFT, those of other members count too.',
  ],
  nitrostate_documents_fold_duration_seconds: ['histogram', 'Time from reading a document to its new base in the log.'],
  nitrostate_watch_watchers: ['gauge', 'Open watches.'],
  nitrostate_watch_left_behind: ['gauge', 'Watches paused for a slow reader.'],
  nitrostate_watch_left_behind_total: ['counter', 'How often a watch had to wait for its reader.'],
  nitrostate_watch_events_total: ['counter', 'Events handed to watches, once for each watch.'],
  nitrostate_snapshots_sent_total: ['counter', 'Snapshots sent to peers.'],
  nitrostate_snapshots_received_total: ['counter', 'Snapshots received and installed.'],
  nitrostate_scrub_bytes_total: ['counter', 'Bytes that scrubbing has read and verified.'],
  nitrostate_scrub_progress_percent: ['gauge', 'How much of the present pass is done; 0 between two passes.'],
  nitrostate_scrub_last_pass_timestamp_seconds: [
    'gauge',
    'When the last pass ended that found all data intact; 0 if none has since the start.',
  ],
  nitrostate_scrub_damage_found_total: ['counter', 'Times that scrubbing, a backup or a snapshot has found damage.'],
  nitrostate_scrub_repairs_total: ['counter', 'Times that such damage was repaired.'],
  nitrostate_scrub_damaged: ['gauge', '1 while this member knows of damage on its disk that is not repaired.'],
  nitrostate_network_peer_sent_bytes_total: ['counter', 'Bytes sent to peers.'],
  nitrostate_network_peer_received_bytes_total: ['counter', 'Bytes received from peers.'],
  nitrostate_network_peers: ['gauge', 'Other members that this node knows of.'],
  nitrostate_network_peers_connected: ['gauge', 'Peers with both links up.'],
  nitrostate_network_peers_departed: [
    'gauge',
    'Learners among discovered replicas that are not connected, and will be removed unless they return.',
  ],
  nitrostate_network_silent_links_total: [
    'counter',
    'Links to peers that were replaced or closed because they were silent.',
  ],
  nitrostate_bft_views_total: ['counter', 'Views that have ended.'],
  nitrostate_bft_views_given_up_total: [
    'counter',
    'Views that ended without a block, as the first after a pause does.',
  ],
  nitrostate_bft_view_timeouts_total: ['counter', 'Views that this member gave up because their leader was late.'],
  nitrostate_bft_blocks_final_total: ['counter', 'Blocks that became final.'],
  nitrostate_bft_batches_final_total: ['counter', 'Batches of commands that became final, of all members.'],
  nitrostate_bft_batch_duration_seconds: [
    'histogram',
    'Time from making a batch until it is final, for batches of this node.',
  ],
  nitrostate_bft_fuel_left_ratio: [
    'gauge',
    "The part of this member's fuel that is left. Below 0.5 its commands wait.",
  ],
  nitrostate_bft_fuel_refusals_total: ['counter', 'Commands of this member that were refused for lack of fuel.'],
  nitrostate_bft_frames_answered_total: ['counter', 'Signed frames that this member has answered with a receipt.'],
  nitrostate_bft_frames_refused_total: [
    'counter',
    'Signed frames that this member has refused before they entered the log.',
  ],
  nitrostate_bft_frames_unproven_total: [
    'counter',
    'Signed frames of this member that were applied, but got no receipt.',
  ],
  nitrostate_bft_receipt_duration_seconds: [
    'histogram',
    'Time from applying signed frames until enough members have signed their receipt.',
  ],
  nitrostate_bft_receipt_mismatches_total: ['counter', "Signatures of peers that did not fit this member's answers."],
  nitrostate_bft_members_accused: ['gauge', 'Members that are proven to be Byzantine.'],
  nitrostate_bft_peers_cut_off_total: ['counter', 'How often a peer was disconnected for an invalid signature.'],
  nitrostate_backup_age_seconds: [
    'gauge',
    'Age of the last good scheduled backup of the cluster; -1 if there is none.',
  ],
  nitrostate_backup_failures_total: [
    'counter',
    'Scheduled backups and checks of the archive that have failed on this member.',
  ],
  nitrostate_backup_scheduled: ['gauge', '1 if this member has a schedule of backups, and a state to save.'],
  nitrostate_backup_overdue: ['gauge', '1 if a scheduled backup has been due for longer than its time limit.'],
  nitrostate_backup_shipped_age_seconds: [
    'gauge',
    'Age of the newest point that continuous backup has shipped; -1 if there is none.',
  ],
  nitrostate_backup_behind: ['gauge', '1 if continuous backup is more than two intervals and 30 s behind.'],
  nitrostate_sync_jobs: ['gauge', 'Scheduled jobs that have a record in the cluster.'],
  nitrostate_sync_jobs_failing: ['gauge', 'Scheduled jobs whose last run has failed or was interrupted.'],
  nitrostate_sync_jobs_overdue: ['gauge', 'Scheduled jobs whose next run has been due for more than a minute.'],
  nitrostate_trust_certificate_expiry_seconds: [
    'gauge',
    'Time until the earliest expiry of the certificates that this node presents; 0 if it has none.',
  ],
  nitrostate_trust_handshakes_total: ['counter', 'Encrypted connections that were accepted.'],
  nitrostate_trust_handshakes_waiting: ['gauge', 'Connections queued for a TLS handshake.'],
  nitrostate_trust_login_failures_total: ['counter', 'Wrong passwords and rejected certificates.'],
  nitrostate_trust_plain_connections: ['gauge', 'Open connections in plain text.'],
  nitrostate_service_calls_made_total: ['counter', 'Calls of services that this process made and that have ended.'],
  nitrostate_service_calls_failed_total: ['counter', 'Calls that ended in an error.'],
  nitrostate_service_calls_repeated_total: ['counter', 'Retries of calls, on the same instance or another.'],
  nitrostate_service_call_duration_seconds: ['histogram', 'Time from a call to its last answer, including retries.'],
  nitrostate_service_calls_answered_total: ['counter', 'Calls completed by handlers of this process.'],
  nitrostate_service_handlers_failed_total: ['counter', 'Calls that their handlers ended with an error.'],
  nitrostate_service_handler_duration_seconds: [
    'histogram',
    'Time from the arrival of a call to the end of its handler.',
  ],
  nitrostate_service_instances_ejected_total: [
    'counter',
    'How often a failing instance was temporarily ejected from load balancing.',
  ],
  nitrostate_service_messages_delivered_total: [
    'counter',
    'Broadcasts of this process that were delivered, counted per subscription.',
  ],
  nitrostate_service_messages_undelivered_total: [
    'counter',
    'Broadcasts of this process that were not delivered, counted per subscription. With a broker, the subscriber counts them.',
  ],
  nitrostate_service_messages_handled_total: ['counter', 'Broadcast messages completed by handlers of this process.'],
  nitrostate_service_messages_failed_total: ['counter', 'Broadcast messages that their handlers ended with an error.'],
  nitrostate_gateway_requests_total: ['counter', 'Completed HTTP/1 requests, by `namespace`, `service` and `status`.'],
  nitrostate_gateway_request_duration_seconds: [
    'histogram',
    'Duration of HTTP/1 requests, by `namespace` and `service`.',
  ],
  nitrostate_gateway_call_results_total: [
    'counter',
    'Calls of any protocol to apps, also to those that are down, by `namespace`, `service` and the HTTP `status` that stands for their result.',
  ],
  nitrostate_gateway_calls_total: [
    'counter',
    'Calls of any protocol that were passed on to apps, by `namespace`, `service` and `outcome`.',
  ],
  nitrostate_gateway_limited_total: [
    'counter',
    'Requests and connections that were refused because their caller was over a limit, by `limit`.',
  ],
  nitrostate_gateway_connections: ['gauge', 'Open connections of callers.'],
  nitrostate_gateway_links: ['gauge', "Open connections from the dashboard's pages to members."],
  nitrostate_gateway_links_total: ['counter', 'Connection attempts from the dashboard to members, by `outcome`.'],
  nitrostate_yjs_connections: ['gauge', 'Open WebSockets of the Yjs gateway.'],
  nitrostate_yjs_editors: ['gauge', 'Editors: one for each document that a connection has open.'],
  nitrostate_yjs_documents: ['gauge', 'Open Yjs documents.'],
  nitrostate_yjs_documents_bytes: [
    'gauge',
    'Size of the open Yjs documents as they are stored, estimated on the high side.',
  ],
  nitrostate_yjs_threads: ['gauge', 'Worker threads that hold or fold large Yjs documents.'],
  nitrostate_yjs_updates_total: ['counter', 'Updates that this gateway has appended.'],
  nitrostate_yjs_updates_bytes_total: ['counter', 'Total size of the updates that this gateway has appended.'],
  nitrostate_yjs_append_duration_seconds: ['histogram', 'Time until the cluster has committed an update.'],
  nitrostate_yjs_folds_total: ['counter', 'Yjs documents that this gateway has folded (compacted).'],
  nitrostate_yjs_folds_failed_total: ['counter', 'Folds of Yjs documents that have failed.'],
  nitrostate_yjs_edits_refused_total: [
    'counter',
    'How often an editor was told that its edits are too large or not permitted, or that the cluster has no room for them.',
  ],
  nitrostate_yjs_editors_closed_total: [
    'counter',
    'Editors that the gateway has refused or disconnected because of an error.',
  ],
  nitrostate_yjs_origins_refused_total: ['counter', 'Connections that were refused for their origin or host name.'],
  nitrostate_yjs_callers_limited_total: [
    'counter',
    'Connections that were refused because their caller was over a limit.',
  ],
  nitrostate_yjs_messages_delayed_total: [
    'counter',
    'Messages that had to wait because their connection was over its rate.',
  ],
  nitrostate_stream_events_appended_total: [
    'counter',
    'Events that this process appended to streams outside transactions.',
  ],
  nitrostate_stream_events_handled_total: ['counter', 'Events that consumers of this process have handled.'],
  nitrostate_stream_handlers_failed_total: ['counter', 'Attempts at an event that ended with an error.'],
  nitrostate_stream_dead_letters_total: ['counter', 'Events that consumers of this process have dead-lettered.'],
  nitrostate_stream_gaps_total: [
    'counter',
    'How often retention had dropped events before a partition was read up to them.',
  ],
  nitrostate_stream_lag_events: ['gauge', 'Total lag of all consumers of this process.'],
  nitrostate_queue_jobs_waiting: ['gauge', 'Jobs of all queues that are due and have not started.'],
  nitrostate_queue_jobs_running: ['gauge', 'Jobs of all queues that a worker has taken.'],
  nitrostate_queue_jobs_delayed: ['gauge', 'Jobs of all queues that wait for their time or their next attempt.'],
  nitrostate_queue_jobs_failed: ['gauge', 'Jobs of all queues that have failed, and stay until retried or discarded.'],
  nitrostate_queue_oldest_job_age_seconds: [
    'gauge',
    'Time since the oldest waiting or running job became due; 0 without one.',
  ],
  nitrostate_queue_jobs_handled_total: ['counter', 'Jobs that workers of this process have finished.'],
  nitrostate_queue_handlers_failed_total: ['counter', 'Attempts at a job that ended with an error or a timeout.'],
  nitrostate_runner_instances: ['gauge', 'Service instances that this runner supervises.'],
  nitrostate_runner_instances_ready: ['gauge', 'Service instances of this runner that are ready.'],
  nitrostate_runner_starts_total: ['counter', 'Processes of services that this runner has started.'],
  nitrostate_runner_crashes_total: ['counter', 'Processes that ended although their instance was still wanted.'],
  nitrostate_runner_liveness_restarts_total: ['counter', 'Processes that were ended because they hung.'],
  nitrostate_runner_memory_restarts_total: ['counter', 'Processes that were ended because they took too much memory.'],
  nitrostate_runner_adoptions_total: ['counter', 'Processes that this runner adopted from its predecessor.'],
  nitrostate_runner_strays_total: ['counter', 'Processes that were killed because they belonged to no instance.'],
  nitrostate_runner_is_planner: ['gauge', '1 if this runner plans for the cluster.'],
  nitrostate_runner_placements_total: ['counter', 'Instances that this runner has given to hosts as the planner.'],
  nitrostate_runner_services_failed: [
    'gauge',
    'Services that failed to reach their desired state; 0 except on the planner.',
  ],
  nitrostate_channel_published_total: ['counter', 'Messages that were published through this node.'],
  nitrostate_channel_delivered_total: ['counter', 'Messages that this node has queued for a subscriber.'],
  nitrostate_channel_gaps_total: ['counter', 'How often subscribers of this node may have missed messages.'],
  nitrostate_channel_subscriptions: ['gauge', 'Subscriptions on this node, as their limit counts them.'],
  nitrostate_mesh_seats: [
    'gauge',
    'Seats (presence slots) in document rooms: one per document handle and one per presence.',
  ],
  nitrostate_mesh_changes_total: ['counter', 'Changes of documents that were passed on outside the log.'],
  nitrostate_mesh_refused_total: ['counter', 'How often a client was removed from a room or refused entry.'],
  nitrostate_mesh_kept_bytes: ['gauge', 'Size of the messages retained for peers that missed them.'],
  nitrostate_mesh_dropped_total: ['counter', 'Retained messages that were evicted for newer ones.'],
  nitrostate_mesh_damaged_total: ['counter', 'Damaged messages that were dropped.'],
  nitrostate_mesh_members: ['gauge', 'Members of the mesh, including this one and suspects.'],
  nitrostate_mesh_links: ['gauge', 'Links to other members of the mesh.'],
  nitrostate_mesh_messages_total: ['counter', 'Messages for the whole mesh that were delivered here.'],
  nitrostate_mesh_sent_bytes_total: ['counter', 'Bytes sent to neighbours in the mesh.'],
  nitrostate_mesh_received_bytes_total: ['counter', 'Bytes received from neighbours in the mesh.'],
  nitrostate_mesh_probes_failed_total: ['counter', 'Probes that a neighbour answered neither directly nor indirectly.'],
  nitrostate_mesh_deaths_total: ['counter', 'Members of the mesh that this one has declared dead.'],
  nitrostate_event_loop_lateness_seconds: ['histogram', 'Event loop lag: how late ticks ran.'],
} as const satisfies Record<string, Row>

/** The name of a metric. They are listed in docs/reference/metrics.md. */
export type MetricName = keyof typeof metricTable

/** Records measurements; never throws. */
export interface Metrics {
  /** Adds to a counter. An implementation that ignores labels records the sum over all label values. */
  add(name: MetricName, amount?: number, labels?: Readonly<Record<string, string>>): void
  /** Sets a gauge. */
  set(name: MetricName, value: number): void
  /** Adds a sample to a histogram. */
  observe(name: MetricName, value: number): void
}

export const silentMetrics: Metrics = { add() {}, set() {}, observe() {} }
