/**
 * Synthetic metrics for testing the Prometheus alerts. Each series covers one hour at one sample per minute, in
 * promtool's notation: `5+2x3` is 5 7 9 11, and `5x3` is four times 5.
 */

export type HourOfMetrics = Readonly<Record<string, string>>

const of =
  (job: string, instance: string) =>
  (name: string, more = ''): string =>
    `${name === 'up' ? '' : 'nitrostate_'}${name}{job="nitrostate-${job}",instance="${instance}",cluster="main"${more}}`
const [n1, n2, gateway] = [of('node', 'n1'), of('node', 'n2'), of('gateway', 'g1')]
const [m1, m2] = [of('runner', 'm1'), of('runner', 'm2')]

/** One value for half of the hour, and then another. */
const stepChange = (before: number, after: number): string => `${before}x29 ${after}x30`
/** The usual value, interrupted by `other` for some minutes. */
const dips = (usual: number, other: number, minutes = 1): string =>
  `${usual}x19 ${`${other} `.repeat(minutes)}${usual}x${40 - minutes}`

/** Of 1,000 observations a minute, `slow` take 100 to 250 ms. */
const histogram = (name: string, slow: number): HourOfMetrics => ({
  [n1(`${name}_seconds_bucket`, ',le="0.1"')]: `0+${1000 - slow}x60`,
  [n1(`${name}_seconds_bucket`, ',le="0.25"')]: '0+1000x60',
  [n1(`${name}_seconds_bucket`, ',le="+Inf"')]: '0+1000x60',
})
/** A node that knows exactly as many holders of the draw key as a draw needs. */
function holders(instance: string, count: number, peers: number): HourOfMetrics {
  const node = of('node', instance)
  const values = { draws_holders: count, draws_threshold: count, network_peers: peers }
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [node(name), `${value}x60`]))
}
const requests = (status: number): string =>
  gateway('gateway_requests_total', `,namespace="shop",service="billing",status="${status}"`)
const results = (status: number): string =>
  gateway('gateway_call_results_total', `,namespace="shop",service="billing",status="${status}"`)

/** A busy cluster. In minute 20 a node restarts, a service is updated, and many other metrics are briefly abnormal. */
export const healthy: HourOfMetrics = {
  [n1('up')]: '1x60',
  [n2('up')]: dips(1, 0),
  [gateway('up')]: '1x60',
  [m1('up')]: '1x60',
  [n1('server_has_leader')]: dips(1, 0),
  [n1('server_leader_changes_total')]: '1x19 3x40',
  [n1('network_peers')]: '4x60',
  [n1('network_peers_connected')]: dips(4, 3),
  // Replicas are scaled down from five to three. The node n1 is of a release that does not report departures.
  [n2('network_peers')]: '4x34 2x25',
  [n2('network_peers_connected')]: stepChange(4, 2),
  [n2('network_peers_departed')]: '0x29 2x4 0x25',
  [n1('server_proposals_committed_index')]: '209000+600000x60',
  [n1('server_proposals_applied_index')]: '200000+600000x60',
  [n1('disk_durable_applied_index')]: '110000+600000x60',
  [n1('server_proposals_pending')]: dips(9000, 20_000),
  ...histogram('disk_wal_fsync_duration', 5),
  ...histogram('event_loop_lateness', 5),
  [n1('watch_left_behind')]: dips(0, 3, 4),
  // Only the leader folds.
  [n1('documents_updates')]: '1500x60',
  [n2('documents_updates')]: '1500x60',
  [n1('documents_folds_total')]: '0+3x60',
  [n2('documents_folds_total')]: '0x60',
  [n1('documents_folds_refused_total')]: '1x60',
  [n1('bft_members_accused')]: '0x60',
  [n1('draws_holders')]: dips(5, 3, 4),
  [n1('draws_threshold')]: '3x60',
  // A node without a draw key, one of two voters, and a single voter with two learners.
  ...holders('n3', 0, 4),
  ...holders('n4', 2, 1),
  ...holders('n5', 1, 2),
  [n1('trust_certificate_expiry_seconds')]: '1300000-60x60',
  // A node without TLS.
  [n2('trust_certificate_expiry_seconds')]: '0x60',
  // A container of 2 GiB, in which garbage fills the heap between collections.
  [n1('memory_heap_used_bytes')]: '400000000+50000000x5 '.repeat(10).trim(),
  [n1('memory_heap_limit_bytes')]: '1070000000x60',
  [n1('memory_used_bytes')]: dips(1_300_000_000, 1_500_000_000, 4),
  [n1('memory_limit_bytes')]: '2147483648x60',
  // A quota of bytes, and none of keys.
  [n1('store_size_bytes')]: '790000x60',
  [n1('store_quota_bytes')]: '1000000x60',
  [n1('store_quota_keys_used')]: '900x60',
  [n1('store_quota_keys')]: '0x60',
  [n1('store_growth_blocked')]: '0x60',
  // A small disk with a good share free, and a large one with many bytes free.
  [n1('disk_free_bytes')]: '3000000000-1000000x60',
  [n1('disk_total_bytes')]: '10000000000x60',
  [n2('disk_free_bytes')]: '100000000000x60',
  [n2('disk_total_bytes')]: '1000000000000x60',
  [n1('disk_pending_write_seconds')]: dips(0.002, 1),
  [n2('server_lag_entries')]: dips(20, 50_000, 4),
  [n2('server_state_diverged')]: '0x60',
  [n2('server_lost_writes')]: '0x60',
  [n2('replicas_other_cluster')]: '0x60',
  [n2('scrub_damage_found_total')]: '1x19 0x40',
  [n2('scrub_damaged')]: dips(0, 1, 4),
  [n1('snapshots_sent_total')]: '7x19 9x40',
  [n1('store_sessions')]: '8900x60',
  [n1('store_leases')]: '89000x60',
  [n1('backup_overdue')]: dips(0, 1, 2),
  [n1('backup_behind')]: dips(0, 1, 2),
  [n1('backup_shipped_age_seconds')]: dips(5, 90, 2),
  // One node does not hear of what is shipped, and another has no continuous backup.
  [n2('backup_behind')]: stepChange(0, 1),
  [n2('backup_shipped_age_seconds')]: '5x29 60+60x30',
  [of('node', 'n3')('backup_behind')]: '0x60',
  [of('node', 'n3')('backup_shipped_age_seconds')]: '-1x60',
  [n1('backup_scheduled')]: dips(1, 0, 4),
  [n1('backup_failures_total')]: '2x60',
  [n1('sync_jobs_failing')]: dips(0, 1, 2),
  [n1('sync_jobs_overdue')]: dips(0, 1, 2),
  [n1('queue_jobs_failed')]: dips(0, 1, 2),
  // A job that has waited an hour for its next attempt runs for a moment.
  [n1('queue_oldest_job_age_seconds')]: dips(800, 3600, 2),
  // Nodes show the metrics of runners, too.
  [n1('runner_is_planner')]: '0x60',
  [m1('runner_instances')]: dips(3, 4, 4),
  [m1('runner_instances_ready')]: '3x60',
  [m1('runner_crashes_total')]: '9x19 11x40',
  [m1('runner_services_failed')]: dips(0, 1, 2),
  [m1('runner_is_planner')]: dips(1, 0),
  [m2('runner_is_planner')]: '0x60',
  [requests(200)]: '0+600x60',
  [requests(404)]: '0+300x60',
  [requests(503)]: '0+30x60',
  [results(200)]: '0+600x60',
  [results(400)]: '0+300x60',
  [results(500)]: '0+30x60',
}

/** The second cause of each alert that has two. */
export const otherCauses: readonly (readonly [alert: string, cause: string, series: HourOfMetrics])[] = [
  ['CallsFail', 'calls by gRPC', { [results(500)]: '0+60x60' }],
  ['MemberAway', 'a voter that is lost during a scale-down', { [n2('network_peers_connected')]: '4x29 1x4 2x25' }],
  [
    'NoLeader',
    'a member that is cut off, whose outdated queues raise no alert',
    {
      [n2('server_has_leader')]: '0x60',
      [n2('queue_jobs_failed')]: '1x60',
      [n2('queue_oldest_job_age_seconds')]: '0+60x60',
    },
  ],
  ['FewHolders', 'a key that is lost', { [of('node', 'n4')('draws_holders')]: stepChange(2, 1) }],
  ['Memory', 'memory outside the heap', { [n1('memory_used_bytes')]: stepChange(1_300_000_000, 1_500_000_000) }],
  ['NearQuota', 'the quota of keys', { [n1('store_quota_keys')]: stepChange(0, 1000) }],
  ['DiskFills', 'a large disk that fills fast', { [n2('disk_free_bytes')]: '100000000000-500000000x60' }],
]

/** For each alert, the series that must trigger it. They replace those of the healthy hour. */
export const faultsByAlert: Readonly<Partial<Record<string, HourOfMetrics>>> = {
  Down: { [m1('up')]: stepChange(1, 0) },
  NoLeader: { [n1('server_has_leader')]: dips(1, 0, 2) },
  LeadershipMoves: { [n1('server_leader_changes_total')]: stepChange(1, 5) },
  MemberAway: { [n1('network_peers_connected')]: dips(4, 3, 2) },
  FallingBehind: { [n1('server_proposals_committed_index')]: '209000+600100x60' },
  NotFlushed: { [n1('disk_durable_applied_index')]: '110000+599000x60' },
  CommandsPileUp: { [n1('server_proposals_pending')]: stepChange(9000, 11_000) },
  SlowDisk: histogram('disk_wal_fsync_duration', 20),
  SlowWatchers: { [n1('watch_left_behind')]: stepChange(0, 1) },
  NothingIsFolded: { [n1('documents_folds_total')]: '0+3x29 90x30' },
  WrongFold: { [n1('documents_folds_refused_total')]: stepChange(0, 1) },
  MemberLies: { [n1('bft_members_accused')]: stepChange(0, 1) },
  FewHolders: { [n1('draws_holders')]: stepChange(5, 3) },
  CertificateEnds: { [n1('trust_certificate_expiry_seconds')]: '88000-60x60' },
  BlockedLoop: histogram('event_loop_lateness', 20),
  Memory: { [n1('memory_heap_used_bytes')]: stepChange(400_000_000, 500_000_000) },
  NearQuota: { [n1('store_size_bytes')]: '790000+500x60' },
  DiskFills: { [n1('disk_free_bytes')]: '2400000000x60' },
  NoSpace: { [n1('store_growth_blocked')]: dips(0, 1) },
  WriteHangs: { [n1('disk_pending_write_seconds')]: dips(0.002, 30) },
  MemberLags: { [n2('server_lag_entries')]: stepChange(20, 1500) },
  Diverged: { [n2('server_state_diverged')]: stepChange(0, 1) },
  LostWrites: { [n2('server_lost_writes')]: stepChange(0, 1) },
  SecondCluster: { [n2('replicas_other_cluster')]: stepChange(0, 1) },
  DamageFound: { [n2('scrub_damage_found_total')]: stepChange(0, 1) },
  DamageRemains: { [n2('scrub_damaged')]: stepChange(0, 1) },
  SnapshotsAgain: { [n1('snapshots_sent_total')]: stepChange(7, 13) },
  SessionsNearLimit: { [n1('store_sessions')]: '8900+5x60' },
  LeasesNearLimit: { [n1('store_leases')]: '89000+50x60' },
  BackupsStopped: { [n1('backup_scheduled')]: stepChange(1, 0) },
  BackupOverdue: { [n1('backup_overdue')]: stepChange(0, 1) },
  BackupBehind: { [n1('backup_behind')]: stepChange(0, 1) },
  BackupsFail: { [n1('backup_failures_total')]: stepChange(2, 3) },
  JobFails: { [n1('sync_jobs_failing')]: stepChange(0, 1) },
  JobOverdue: { [n1('sync_jobs_overdue')]: stepChange(0, 1) },
  QueueJobsFailed: { [n1('queue_jobs_failed')]: stepChange(0, 1) },
  QueueJobOld: { [n1('queue_oldest_job_age_seconds')]: '0+60x60' },
  ServicesNotReady: { [m1('runner_instances_ready')]: stepChange(3, 2) },
  ServicesCrash: { [m1('runner_crashes_total')]: stepChange(9, 13) },
  ServicesFailed: { [m1('runner_services_failed')]: stepChange(0, 1) },
  NoPlanner: { [m1('runner_is_planner')]: stepChange(1, 0) },
  CallsFail: { [requests(503)]: '0+60x60' },
}
