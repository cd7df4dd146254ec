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
  [
    'discovery discovery-srv discovery-endpoints discovery-token discovery-srv-name discovery-fallback discovery-proxy discovery-user discovery-password discovery-cert discovery-key discovery-cacert discovery-insecure-transport discovery-insecure-skip-tls-verify discovery-dial-timeout discovery-request-timeout discovery-keepalive-time discovery-keepalive-timeout',
    'use --discover',
  ],
  ['config-file', 'use --config with a JSON file'],
  ['client-cert-auth', "use --trusted-ca-user root if etcd's authentication was off, and --tls on if it was on"],
  ['auto-tls peer-auto-tls', 'use --tls on'],
  [
    'peer-cert-file peer-key-file peer-trusted-ca-file peer-client-cert-auth peer-cert-allowed-cn peer-cert-allowed-hostname peer-client-cert-file peer-client-key-file peer-skip-client-san-verification client-cert-file client-key-file',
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
    'snapshot-count snapshot-catchup-entries max-snapshots max-wals wal-dir backend-batch-interval backend-batch-limit compaction-batch-limit compaction-sleep-interval backend-bbolt-freelist-type bootstrap-defrag-threshold-megabytes stop-grpc-service-on-defrag txn-mode-write-with-shared-buffer memory-mlock',
    'leave it out; the storage manages itself, within --data-dir',
  ],
  [
    'initial-corrupt-check corrupt-check-time pre-vote strict-reconfig-check enable-grpc-gateway enable-lease-checkpoint enable-lease-checkpoint-persist compact-hash-check-enabled compact-hash-check-time',
    'leave it out; this is always on',
  ],
  [
    'feature-gates enable-pprof unsafe-no-fsync max-concurrent-streams grpc-keepalive-min-time grpc-keepalive-interval grpc-keepalive-timeout socket-reuse-address socket-reuse-port raft-read-timeout raft-write-timeout initial-election-tick-advance max-learners downgrade-check-time warning-apply-duration warning-unary-request-duration',
    'leave it out; there is no counterpart',
  ],
  ['logger log-outputs debug log-package-levels', 'use --log-level and --log-format'],
  [
    'enable-log-rotation log-rotation-config-json',
    'leave it out; the server writes no log files, so let its supervisor keep them',
  ],
  [
    'enable-distributed-tracing distributed-tracing-address distributed-tracing-service-name distributed-tracing-instance-id distributed-tracing-sampling-rate',
    'leave it out; calls of this API are not traced',
  ],
  [
    'enable-v2 enable-v2v3 v2-deprecation proxy proxy-failure-wait proxy-refresh-interval proxy-dial-timeout proxy-read-timeout proxy-write-timeout',
    'leave it out; the API v2 and its proxy are not served',
  ],
  ['self-signed-cert-validity', 'use --certificate-ttl-ms'],
  [
    'client-cert-allowed-hostname',
    'use --tls on without --trusted-ca-user, and add a user for each common name that may connect',
  ],
  ['host-whitelist', 'leave it out; requests of web pages are refused unless --allow-origin names them'],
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
