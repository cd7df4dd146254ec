/**
 * The server's settings in one table. Each row defines a command line flag, an environment variable and a key of the
 * configuration file, so that none of the three can be forgotten. `options.ts` reads values through this table.
 */

/** The type of a setting, which says how its text is read. */
export type SettingKind = 'text' | 'boolean' | 'milliseconds' | 'count' | 'size' | 'list' | 'peers'

export interface Setting {
  readonly kind: SettingKind
  /** The long flag with its placeholder, in commander's form. */
  readonly flag: string
  readonly environment: string
  readonly help: string
}

const setting = (kind: SettingKind, flag: string, environment: string, help: string): Setting => ({
  kind,
  flag,
  environment,
  help,
})

/** Every setting of `nitrostate server`; the property name is the key in the configuration file. */
export const settings = {
  name: setting(
    'text',
    '--name <name>',
    'NITROSTATE_NAME',
    'name of this node, unique in the cluster (default: n1; with --invite, the name of its host); --discover adds eight digits to it, or to the name of the host',
  ),
  dataDir: setting(
    'text',
    '--data-dir <dir>',
    'NITROSTATE_DATA_DIR',
    'directory of log, state and identity (required)',
  ),
  listen: setting(
    'text',
    '--listen <host:port>',
    'NITROSTATE_LISTEN',
    "address to listen on (default: this node's address in --peers or its cluster, else 127.0.0.1:7401)",
  ),
  advertise: setting(
    'text',
    '--advertise <host:port>',
    'NITROSTATE_ADVERTISE',
    'address at which clients and members reach this node (default: the listen address)',
  ),
  peers: setting(
    'peers',
    '--peers <name=host:port,...>',
    'NITROSTATE_PEERS',
    'all members of a new cluster, or of one that has moved, this node included; the same list on each',
  ),
  join: setting('list', '--join <host:port,...>', 'NITROSTATE_JOIN', 'members of a running cluster to join'),
  learner: setting(
    'boolean',
    '--learner',
    'NITROSTATE_LEARNER',
    'join as a member without a vote, until "nitrostate member promote"',
  ),
  invite: setting(
    'text',
    '--invite <invite>',
    'NITROSTATE_INVITE',
    'join the cluster that has made this invite for a machine; @file reads it from a file',
  ),
  tls: setting(
    'text',
    '--tls <mode>',
    'NITROSTATE_TLS',
    'on, both (also plain text, while a cluster changes) or off (default: off on loopback addresses, else on)',
  ),
  foundingSecret: setting(
    'text',
    '--founding-secret <file>',
    'NITROSTATE_FOUNDING_SECRET',
    'file with the same 32 or more random characters on all of --peers, until the cluster has formed',
  ),
  discover: setting(
    'list',
    '--discover <where>',
    'NITROSTATE_DISCOVER',
    'where identical replicas find each other: dns:NAME:PORT, or host:port,... with one replica each; needs --listen and a join secret',
  ),
  joinSecret: setting(
    'text',
    '--join-secret <file>',
    'NITROSTATE_JOIN_SECRET',
    'file with the same 32 or more random characters on all replicas, one secret on each line; or put the secret itself into NITROSTATE_JOIN_SECRET_VALUE',
  ),
  voters: setting('count', '--voters <n>', 'NITROSTATE_VOTERS', 'with --discover: how many replicas vote (default: 3)'),
  bootstrapExpect: setting(
    'count',
    '--bootstrap-expect <n>',
    'NITROSTATE_BOOTSTRAP_EXPECT',
    'with --discover by DNS: this many empty replicas may found a cluster (default: they only join)',
  ),
  onQuorumLoss: setting(
    'text',
    '--on-quorum-loss <mode>',
    'NITROSTATE_ON_QUORUM_LOSS',
    'with --discover: when most voters have lost their disks, wait for a recovery, or reset and lose all data (default: wait)',
  ),
  zone: setting(
    'text',
    '--zone <label>',
    'NITROSTATE_ZONE',
    'with --discover: the zone of this replica; votes are spread over zones',
  ),
  removeAfterMs: setting(
    'milliseconds',
    '--remove-after-ms <ms>',
    'NITROSTATE_REMOVE_AFTER_MS',
    'with --discover: remove a replica without a vote that has been away for this long (default: 300000)',
  ),
  certificateTtlMs: setting(
    'milliseconds',
    '--certificate-ttl-ms <ms>',
    'NITROSTATE_CERTIFICATE_TTL_MS',
    'issue no certificate for longer (default: members 30 days, services 7 days, people a year)',
  ),
  certFile: setting(
    'text',
    '--cert-file <file>',
    'NITROSTATE_CERT_FILE',
    'certificate that browsers trust, PEM; presented for its host names, and reloaded every 10 s',
  ),
  keyFile: setting(
    'text',
    '--key-file <file>',
    'NITROSTATE_KEY_FILE',
    'its private key, PEM (default: read from the certificate file)',
  ),
  certByAddress: setting(
    'text',
    '--cert-by-address <mode>',
    'NITROSTATE_CERT_BY_ADDRESS',
    "whether clients other than NitroState's get --cert-file when they dial an IP address: always, never or auto, which is if it names the address and comes from --trusted-ca-file (default: auto in a new cluster)",
  ),
  trustedCaFile: setting(
    'text',
    '--trusted-ca-file <file>',
    'NITROSTATE_TRUSTED_CA_FILE',
    'additional authorities for client certificates, PEM; the common name is the user',
  ),
  trustedCaUser: setting(
    'text',
    '--trusted-ca-user <user>',
    'NITROSTATE_TRUSTED_CA_USER',
    'every certificate of --trusted-ca-file is this user, such as root, whatever its common name; implies --tls on',
  ),
  insecure: setting(
    'boolean',
    '--insecure',
    'NITROSTATE_INSECURE',
    'allow plain text on an address that other hosts can reach',
  ),
  allowOrigin: setting(
    'list',
    '--allow-origin <url,...>',
    'NITROSTATE_ALLOW_ORIGIN',
    'web pages that may connect, and use the JSON API and its WebSockets, by their origins, such as https://app.example (default: none)',
  ),
  oidcIssuer: setting(
    'text',
    '--oidc-issuer <url>',
    'NITROSTATE_OIDC_ISSUER',
    'also accept tokens of this OpenID Connect provider; needs --oidc-audience',
  ),
  oidcAudience: setting(
    'text',
    '--oidc-audience <id>',
    'NITROSTATE_OIDC_AUDIENCE',
    'the audience (aud claim) that its tokens must have',
  ),
  oidcUser: setting(
    'text',
    '--oidc-user <claim>',
    'NITROSTATE_OIDC_USER',
    "the claim with the user's name (default: sub)",
  ),
  oidcRoles: setting(
    'text',
    '--oidc-roles <claim>',
    'NITROSTATE_OIDC_ROLES',
    "the claim with the user's groups: creates users at their first login, with the roles that match their groups",
  ),
  programs: setting(
    'list',
    '--programs <file.js,...>',
    'NITROSTATE_PROGRAMS',
    'modules that each export an array of programs as default, in one or more versions',
  ),
  acceptChangedResults: setting(
    'boolean',
    '--accept-changed-results',
    'NITROSTATE_ACCEPT_CHANGED_RESULTS',
    'start once although a replay changes the results of calls (after ReplayRefused)',
  ),
  consensus: setting(
    'text',
    '--consensus <protocol>',
    'NITROSTATE_CONSENSUS',
    'raft, or bft: four members tolerate one Byzantine member, seven tolerate two; the same on all members, and permanent (default: raft)',
  ),
  operator: setting(
    'text',
    '--operator <key>',
    'NITROSTATE_OPERATOR',
    'with bft: who may change the members, by the public key that "nitrostate trust operator-key" prints (default: nobody)',
  ),
  services: setting(
    'boolean',
    '--services',
    'NITROSTATE_SERVICES',
    'also run services and pass HTTP on to them: keeps a runner and a gateway running as children',
  ),
  servicesListen: setting(
    'text',
    '--services-listen <host:port>',
    'NITROSTATE_SERVICES_LISTEN',
    'with --services: address of the gateway (default: 127.0.0.1:8080)',
  ),
  servicesCertDir: setting(
    'text',
    '--services-cert-dir <dir>',
    'NITROSTATE_SERVICES_CERT_DIR',
    'with --services: directory with a certificate for each domain, such as /etc/letsencrypt/live; read again every 10 s',
  ),
  servicesCallerRate: setting(
    'text',
    '--services-caller-rate <rate>',
    'NITROSTATE_SERVICES_CALLER_RATE',
    'with --services: requests that one caller may send, such as 20/s or 600/m (default: no limit)',
  ),
  servicesCallerBurst: setting(
    'count',
    '--services-caller-burst <n>',
    'NITROSTATE_SERVICES_CALLER_BURST',
    'with --services: requests that one caller may send at once (default: the number in the rate)',
  ),
  servicesCallerConnections: setting(
    'count',
    '--services-caller-connections <n>',
    'NITROSTATE_SERVICES_CALLER_CONNECTIONS',
    'with --services: connections, and open requests, that one caller may have (default: no limit)',
  ),
  servicesCallerProxies: setting(
    'list',
    '--services-caller-proxies <range,...>',
    'NITROSTATE_SERVICES_CALLER_PROXIES',
    'with --services: proxies whose X-Forwarded-For names the caller, such as 10.0.0.0/8 (default: every peer with --insecure, else none)',
  ),
  servicesCallerExempt: setting(
    'list',
    '--services-caller-exempt <range,...>',
    'NITROSTATE_SERVICES_CALLER_EXEMPT',
    'with --services: addresses of callers without limits (default: none)',
  ),
  servicesCallerIpv6Prefix: setting(
    'count',
    '--services-caller-ipv6-prefix <bits>',
    'NITROSTATE_SERVICES_CALLER_IPV6_PREFIX',
    'with --services: IPv6 addresses with this prefix in common are one caller (default: 64)',
  ),
  servicesMetricsListen: setting(
    'text',
    '--services-metrics-listen <host:port>',
    'NITROSTATE_SERVICES_METRICS_LISTEN',
    'with --services: address of the metrics of the gateway (default: none)',
  ),
  dashboardListen: setting(
    'text',
    '--dashboard-listen <host:port>',
    'NITROSTATE_DASHBOARD_LISTEN',
    'with --services: address of the dashboard, or off (default: 127.0.0.1:8082)',
  ),
  dashboardReadOnly: setting(
    'boolean',
    '--dashboard-read-only',
    'NITROSTATE_DASHBOARD_READ_ONLY',
    'with --services: nothing can be changed through the dashboard',
  ),
  quotaBytes: setting(
    'size',
    '--quota-bytes <bytes>',
    'NITROSTATE_QUOTA_BYTES',
    "first value of the cluster's quota, such as 2G (default: none)",
  ),
  quotaKeys: setting(
    'count',
    '--quota-keys <n>',
    'NITROSTATE_QUOTA_KEYS',
    "first value of the cluster's quota of keys (default: none)",
  ),
  historyRevisions: setting(
    'count',
    '--history-revisions <n>',
    'NITROSTATE_HISTORY_REVISIONS',
    'first value of how many past revisions the cluster keeps (default: 100000)',
  ),
  historyBytes: setting(
    'size',
    '--history-bytes <bytes>',
    'NITROSTATE_HISTORY_BYTES',
    'first value of how much history the cluster keeps (default: 256M in a new cluster)',
  ),
  backupDir: setting(
    'text',
    '--backup-dir <dir>',
    'NITROSTATE_BACKUP_DIR',
    'make scheduled backups into this folder; of the members that have one, one makes each backup (default: none)',
  ),
  backupSchedule: setting(
    'text',
    '--backup-schedule <when>',
    'NITROSTATE_BACKUP_SCHEDULE',
    'an interval such as 30m or 6h, or a cron expression in UTC such as "0 3 * * *" (default: 1h)',
  ),
  backupKeep: setting(
    'count',
    '--backup-keep <n>',
    'NITROSTATE_BACKUP_KEEP',
    'how many backups of this cluster stay in the folder (default: 24)',
  ),
  backupEncryptTo: setting(
    'list',
    '--backup-encrypt-to <key,...>',
    'NITROSTATE_BACKUP_ENCRYPT_TO',
    'encrypt backups to these public keys of age, and include the cluster secret (default: plain files)',
  ),
  backupCommand: setting(
    'text',
    '--backup-command <command>',
    'NITROSTATE_BACKUP_COMMAND',
    'shell command that ships each verified backup elsewhere; "$1" is the file (default: none)',
  ),
  backupTimeoutMs: setting(
    'milliseconds',
    '--backup-timeout-ms <ms>',
    'NITROSTATE_BACKUP_TIMEOUT_MS',
    'time limit for one backup with its command; a backup that is due for longer is overdue (default: 3600000)',
  ),
  watchProgressMs: setting(
    'milliseconds',
    '--watch-progress-ms <ms>',
    'NITROSTATE_WATCH_PROGRESS_MS',
    "how often a quiet watch over etcd's API is told the revision, if it has asked for that (default: 600000)",
  ),
  watchMemory: setting(
    'text',
    '--watch-memory <mode>',
    'NITROSTATE_WATCH_MEMORY',
    'when this member is short of memory: dedicated (at 55 % of its heap), shared (at 65 %) or off (default: dedicated)',
  ),
  flagsUpTo: setting(
    'count',
    '--flags-up-to <n>',
    'NITROSTATE_FLAGS_UP_TO',
    'during an upgrade: switch no flag above this number on, so that members can go back to the old release',
  ),
  tickMs: setting(
    'milliseconds',
    '--tick-ms <ms>',
    'NITROSTATE_TICK_MS',
    'milliseconds between two heartbeats of the leader (default: 50)',
  ),
  electionTimeoutMs: setting(
    'milliseconds',
    '--election-timeout-ms <ms>',
    'NITROSTATE_ELECTION_TIMEOUT_MS',
    'milliseconds without a leader before an election, at least 3 ticks (default: 500)',
  ),
  callTimeoutMs: setting(
    'milliseconds',
    '--call-timeout-ms <ms>',
    'NITROSTATE_CALL_TIMEOUT_MS',
    'milliseconds until a method of --programs is interrupted; 0 for never (default: 30000)',
  ),
  minFreeDiskBytes: setting(
    'size',
    '--min-free-disk-bytes <bytes>',
    'NITROSTATE_MIN_FREE_DISK_BYTES',
    'free room below which the disk is short (default: 480 MiB, less on a small disk)',
  ),
  scrubInterval: setting(
    'text',
    '--scrub-interval <time|off>',
    'NITROSTATE_SCRUB_INTERVAL',
    'time in which all data is read once to find and repair damage, such as 7d, or off (default: 1d)',
  ),
  logLevel: setting(
    'text',
    '--log-level <level>',
    'NITROSTATE_LOG_LEVEL',
    'debug, info, warn, error or silent (default: info)',
  ),
  logFormat: setting(
    'text',
    '--log-format <format>',
    'NITROSTATE_LOG_FORMAT',
    'json, pretty or auto: pretty on a terminal, else json (default: auto)',
  ),
  shutdownGraceMs: setting(
    'milliseconds',
    '--shutdown-grace-ms <ms>',
    'NITROSTATE_SHUTDOWN_GRACE_MS',
    'how long a stop may take, in milliseconds, before the process ends anyway (default: 10000; with --discover, 120000)',
  ),
  exitWithParent: setting(
    'boolean',
    '--exit-with-parent',
    'NITROSTATE_EXIT_WITH_PARENT',
    'stop when standard input closes, so that no server outlives the process that started it',
  ),
  grpcProcesses: setting(
    'count',
    '--grpc-processes <n>',
    'NITROSTATE_GRPC_PROCESSES',
    'no effect: version 0.1.0 had processes of their own for gRPC',
  ),
} as const satisfies Record<string, Setting>

export type SettingName = keyof typeof settings

/** All names, in the order of the table. */
export const settingNames = Object.keys(settings) as readonly SettingName[]

/** `--data-dir` of `--data-dir <dir>`. */
export function flagName(setting: Setting): string {
  return setting.flag.split(' ', 1)[0] ?? setting.flag
}
