/** The metrics on which etcd's standard alerts and dashboard are written, in Prometheus text format. */
import type { MetricName } from '../../base/index.ts'
import { rpcCodeName } from '../../net/grpc/index.ts'
import { etcdVersion } from '../platform/gateway/etcd/index.ts'
import type { MethodCounts } from '../platform/gateway/etcd/index.ts'

/** etcd's names for our metrics. */
export const etcdAliases: Readonly<Record<string, MetricName>> = {
  etcd_server_has_leader: 'nitrostate_server_has_leader',
  etcd_server_is_leader: 'nitrostate_server_is_leader',
  etcd_server_leader_changes_seen_total: 'nitrostate_server_leader_changes_total',
  etcd_server_proposals_committed_total: 'nitrostate_server_proposals_committed_index',
  etcd_server_proposals_applied_total: 'nitrostate_server_proposals_applied_index',
  etcd_server_proposals_pending: 'nitrostate_server_proposals_pending',
  etcd_server_proposals_failed_total: 'nitrostate_server_proposals_failed_total',
  etcd_server_quota_backend_bytes: 'nitrostate_store_quota_bytes',
  etcd_disk_wal_fsync_duration_seconds: 'nitrostate_disk_wal_fsync_duration_seconds',
  etcd_disk_backend_commit_duration_seconds: 'nitrostate_disk_flush_duration_seconds',
  etcd_mvcc_db_total_size_in_bytes: 'nitrostate_store_size_bytes',
  etcd_mvcc_db_total_size_in_use_in_bytes: 'nitrostate_store_size_bytes',
  etcd_debugging_mvcc_keys_total: 'nitrostate_store_keys',
  etcd_network_peer_sent_bytes_total: 'nitrostate_network_peer_sent_bytes_total',
  etcd_network_peer_received_bytes_total: 'nitrostate_network_peer_received_bytes_total',
}

const versionMetric = [
  "# HELP etcd_server_version The version of etcd's API that is served.",
  '# TYPE etcd_server_version gauge',
  `etcd_server_version{server_version="${etcdVersion}"} 1`,
].join('\n')

const callTypes = { unary: 'unary', stream: 'server_stream', duplex: 'bidi_stream' } as const

/** Appends etcd's metrics to the text of our own, in which an empty line follows each metric. */
export function withEtcdMetrics(own: string, calls: readonly MethodCounts[]): string {
  const families = own.trim().split('\n\n')
  const aliases = Object.entries(etcdAliases).flatMap(
    ([alias, name]) => families.find((text) => text.startsWith(`# HELP ${name} `))?.replaceAll(name, alias) ?? [],
  )
  // etcd's alerts would take "no quota" for a quota that is used up.
  const shown = aliases.filter((text) => !text.endsWith('\netcd_server_quota_backend_bytes 0'))
  return `${[...families, ...shown, versionMetric, ...callMetrics(calls)].join('\n\n')}\n`
}

/** Methods other than those for keys appear with their first call. */
function callMetrics(calls: readonly MethodCounts[]): string[] {
  const started: string[] = []
  const handled: string[] = []
  for (const { method, started: count, ended } of calls) {
    const [, service, name] = method.path.split('/')
    if (count === 0 && service !== 'etcdserverpb.KV') continue
    const labels = `grpc_method="${name}",grpc_service="${service}",grpc_type="${callTypes[method.handler.kind]}"`
    started.push(`{${labels}} ${count}`)
    for (const [code, times] of ended) handled.push(`{grpc_code="${rpcCodeName(code)}",${labels}} ${times}`)
  }
  return [
    counter('grpc_server_started_total', "Calls of etcd's API that have begun.", started),
    counter('grpc_server_handled_total', "Calls of etcd's API that have ended.", handled),
  ]
}

function counter(name: string, help: string, samples: readonly string[]): string {
  return [`# HELP ${name} ${help}`, `# TYPE ${name} counter`, ...samples.map((sample) => name + sample)].join('\n')
}
