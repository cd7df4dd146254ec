/** Translates the flags of etcd and etcdutl. The manual's page "Moving from etcd" is tested against this table. */

/** etcd's flags without their dashes, and what to do in their place. */
export const etcdFlags: readonly (readonly [names: string, advice: string])[] = [
  [
    'listen-client-urls listen-client-http-urls listen-peer-urls',
    'use --listen HOST:PORT; one port serves clients and members',
  ],
  ['advertise-client-urls initial-advertise-peer-urls', 'use --advertise HOST:PORT'],
  ['initial-cluster', 'use --peers NAME=HOST:PORT,... with the port for clients'],
  ['initial-cluster-state', 'use --peers for a new cluster, and --join or --invite for an existing one'],
  ['initial-cluster-token', 'leave it out; with TLS, the founders share a --founding-secret'],
  ['discovery discovery-srv discovery-endpoints discovery-token', 'use --discover'],
  ['config-file', 'use --config with a JSON file'],
  ['client-cert-auth', "use --trusted-ca-user root if etcd's authentication was off, and --tls on if it was on"],
  ['auto-tls peer-auto-tls', 'use --tls on'],
  [
    'peer-cert-file peer-key-file peer-trusted-ca-file peer-client-cert-auth peer-cert-allowed-cn',
    'leave it out; members get their certificates from the cluster',
  ],
  ['cipher-suites tls-min-version tls-max-version', 'leave it out; only TLS 1.3 is served'],
  [
    'client-crl-file peer-crl-file',
    'there are no revocation lists; delete the user, or replace the authority in --trusted-ca-file',
  ],
  ['auth-token bcrypt-cost', 'leave it out; tokens are signed, and with --etcd-compatible use prolongs them'],
  ['cors', 'use --allow-origin'],
  ['heartbeat-interval', 'use --tick-ms'],
  ['election-timeout', 'use --election-timeout-ms'],
  ['quota-backend-bytes', 'use --quota-bytes'],
  ['auto-compaction-mode auto-compaction-retention', "use --history-revisions, or the cluster's setting history-ms"],
  ['watch-progress-notify-interval', 'use --watch-progress-ms'],
  ['max-request-bytes', "use the cluster's setting value-bytes; it cannot exceed etcd's default"],
  ['max-txn-ops', "leave it out; the limit is etcd's default of 128"],
  ['listen-metrics-urls metrics', 'leave it out; the one port serves /metrics, /health, /livez and /readyz'],
  [
    'snapshot-count snapshot-catchup-entries max-snapshots max-wals wal-dir backend-batch-interval backend-batch-limit compaction-batch-limit',
    'leave it out; the storage manages itself, within --data-dir',
  ],
  [
    'initial-corrupt-check corrupt-check-time pre-vote strict-reconfig-check enable-grpc-gateway enable-lease-checkpoint',
    'leave it out; this is always on',
  ],
  [
    'feature-gates enable-v2 enable-pprof unsafe-no-fsync max-concurrent-streams grpc-keepalive-min-time grpc-keepalive-interval grpc-keepalive-timeout',
    'leave it out; there is no counterpart',
  ],
  ['logger log-outputs debug', 'use --log-level and --log-format'],
  ['force-new-cluster', 'run nitrostate member recover on the surviving data'],
  ['bump-revision mark-compacted', 'leave it out; every restore does this'],
]

/** A hint for each flag of etcd among the arguments. */
export function etcdFlagHints(args: readonly string[]): string[] {
  return [...new Set(args.map((arg) => arg.replace(/=.*/s, '')))].flatMap((flag) => {
    const [, name = ''] = /^--?(?:experimental-)?(.+)/.exec(flag) ?? []
    const row = etcdFlags.find(([names]) => names.split(' ').includes(name))
    return row === undefined ? [] : `${flag} is a flag of etcd: ${row[1]}`
  })
}
