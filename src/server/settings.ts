/**
 * The server's settings in one table. Each row defines a command line flag, an environment variable and a key of the
 * configuration file, so that none of the three can be forgotten. It also has the setting's parser, and names the
 * option of the node that gets the value. Rules between settings are in `options.ts`.
 */
import type { NodeOptions } from '../node/index.ts'
import { memoryModes, protocols } from '../replica/codec.ts'
import {
  choice,
  count,
  milliseconds,
  orElse,
  readAddress,
  readAddresses,
  readBoolean,
  readInterval,
  readLifetime,
  readOrigins,
  readPath,
  readPaths,
  readPeers,
  readSize,
  readText,
  readTime,
} from './setting-values.ts'
import type { Reader } from './setting-values.ts'

export interface Setting<Read = Reader<unknown> | undefined> {
  readonly read: Read
  /** The long flag with its placeholder, in commander's form. */
  readonly flag: string
  readonly environment: string
  readonly help: string
  readonly option?: keyof NodeOptions
}

/** The settings of discovery, services and backups depend on each other, so a function for each group reads them. */
const withGroup = undefined

function setting<Read>(read: Read, flag: string, help: string): Setting<Read> {
  const environment = `NITROSTATE_${flagName({ flag }).slice(2).replaceAll('-', '_').toUpperCase()}`
  return { read, flag, environment, help }
}

/** A setting whose value becomes an option of `openNode`. */
function nodeSetting<Option extends keyof NodeOptions, Read extends Reader<NodeOptions[Option]>>(
  option: Option,
  read: Read,
  flag: string,
  help: string,
): Setting<Read> {
  return { ...setting(read, flag, help), option }
}

/** Every setting of `nitrostate server`; the property name is the key in the configuration file. */
export const settings = {
  name: setting(
    orElse(readText, 'n1'),
    '--name <name>',
    'name of this node, unique in the cluster (default: n1; with --invite, the name of its host); --discover adds eight digits to it, or to the name of the host',
  ),
  dataDir: nodeSetting('dataDir', readPath, '--data-dir <dir>', 'directory of log, state and identity (required)'),
  listen: nodeSetting(
    'listen',
    readAddress,
    '--listen <host:port>',
    "address to listen on (default: this node's address in --peers or its cluster, else 127.0.0.1:7401)",
  ),
  advertise: nodeSetting(
    'advertise',
    readAddress,
    '--advertise <host:port>',
    'address at which clients and members reach this node (default: the listen address)',
  ),
  peers: nodeSetting(
    'peers',
    readPeers,
    '--peers <name=host:port,...>',
    'all members of a new cluster, or of one that has moved, this node included; the same list on each',
  ),
  join: nodeSetting('join', readAddresses, '--join <host:port,...>', 'members of a running cluster to join'),
  learner: nodeSetting(
    'learner',
    orElse(readBoolean, false),
    '--learner',
    'join as a member without a vote, until "nitrostate member promote"',
  ),
  invite: nodeSetting(
    'invite',
    readText,
    '--invite <invite>',
    'join the cluster that has made this invite for a machine; @file reads it from a file',
  ),
  tls: nodeSetting(
    'tls',
    choice('on', 'both', 'off'),
    '--tls <mode>',
    'on, both (also plain text, while a cluster changes) or off (default: off on loopback addresses, else on)',
  ),
  foundingSecret: nodeSetting(
    'foundingSecret',
    readPath,
    '--founding-secret <file>',
    'file with the same 32 or more random characters on all of --peers, until the cluster has formed',
  ),
  discover: setting(
    withGroup,
    '--discover <where>',
    'where identical replicas find each other: dns:NAME:PORT, or host:port,... with one replica each; needs --listen and a join secret',
  ),
  joinSecret: setting(
    withGroup,
    '--join-secret <file>',
    'file with the same 32 or more random characters on all replicas, one secret on each line; or put the secret itself into NITROSTATE_JOIN_SECRET_VALUE',
  ),
  voters: nodeSetting('voters', count(), '--voters <n>', 'with --discover: how many replicas vote (default: 3)'),
  bootstrapExpect: nodeSetting(
    'bootstrapExpect',
    count(),
    '--bootstrap-expect <n>',
    'with --discover by DNS: the number of replicas; fewer found no cluster (default: --voters with --found-until, else they only join)',
  ),
  foundUntil: nodeSetting(
    'foundUntil',
    readTime,
    '--found-until <date>',
    'with --discover by DNS, or with --backup-fetch-command: found a cluster without data only before this time, such as 2027-03-01T15:00Z (default: never)',
  ),
  onQuorumLoss: nodeSetting(
    'onQuorumLoss',
    choice('wait', 'reset'),
    '--on-quorum-loss <mode>',
    'with --discover: when most voters have lost their disks, wait for a recovery, or reset and lose all data (default: wait)',
  ),
  zone: nodeSetting(
    'zone',
    readText,
    '--zone <label>',
    'with --discover: the zone of this replica; votes are spread over zones',
  ),
  removeAfterMs: nodeSetting(
    'removeAfterMs',
    milliseconds(1),
    '--remove-after-ms <ms>',
    'with --discover: remove a replica without a vote that has been away for this long (default: 300000)',
  ),
  certificateTtlMs: nodeSetting(
    'certificateTtlMs',
    milliseconds(1_000),
    '--certificate-ttl-ms <ms>',
    'issue no certificate for longer (default: members 30 days, services 7 days, people a year)',
  ),
  certFile: nodeSetting(
    'certFile',
    readPath,
    '--cert-file <file>',
    'certificate that browsers trust, PEM; presented for its host names, and reloaded every 10 s',
  ),
  keyFile: nodeSetting(
    'keyFile',
    readPath,
    '--key-file <file>',
    'its private key, PEM (default: read from the certificate file)',
  ),
  certByAddress: nodeSetting(
    'certByAddress',
    choice('auto', 'always', 'never'),
    '--cert-by-address <mode>',
    "whether clients other than NitroState's get --cert-file when they dial an IP address: always, never or auto, which is if it names the address and comes from --trusted-ca-file (default: auto)",
  ),
  trustedCaFile: nodeSetting(
    'trustedCaFile',
    readPath,
    '--trusted-ca-file <file>',
    'additional authorities for client certificates, PEM; the common name is the user',
  ),
  trustedCaUser: nodeSetting(
    'trustedCaUser',
    readText,
    '--trusted-ca-user <user>',
    'every certificate of --trusted-ca-file is this user, such as root, whatever its common name; implies --tls on',
  ),
  insecure: nodeSetting(
    'insecure',
    orElse(readBoolean, false),
    '--insecure',
    'allow plain text on an address that other hosts can reach',
  ),
  allowOrigin: setting(
    readOrigins,
    '--allow-origin <url,...>',
    'web pages that may connect, and use the JSON API and its WebSockets, by their origins, such as https://app.example (default: none)',
  ),
  oidcIssuer: setting(
    readText,
    '--oidc-issuer <url>',
    'also accept tokens of this OpenID Connect provider; needs --oidc-audience',
  ),
  oidcAudience: setting(readText, '--oidc-audience <id>', 'the audience (aud claim) that its tokens must have'),
  oidcUser: setting(readText, '--oidc-user <claim>', "the claim with the user's name (default: sub)"),
  oidcRoles: setting(
    readText,
    '--oidc-roles <claim>',
    "the claim with the user's groups: creates users at their first login, with the roles that match their groups",
  ),
  programs: setting(
    readPaths,
    '--programs <file.js,...>',
    'modules that each export an array of programs as default, in one or more versions',
  ),
  acceptChangedResults: nodeSetting(
    'acceptChangedResults',
    readBoolean,
    '--accept-changed-results',
    'start once although a replay changes the results of calls (after ReplayRefused)',
  ),
  consensus: nodeSetting(
    'consensus',
    choice(...protocols),
    '--consensus <protocol>',
    'raft, or bft: four members tolerate one Byzantine member, seven tolerate two; the same on all members, and permanent (default: raft)',
  ),
  operator: nodeSetting(
    'operator',
    readText,
    '--operator <key>',
    'with bft: who may change the members, by the public key that "nitrostate trust operator-key" prints; needed to found or join a cluster',
  ),
  services: setting(
    withGroup,
    '--services',
    'also run services and pass HTTP on to them: keeps a runner and a gateway running as children; not with bft',
  ),
  servicesListen: setting(
    withGroup,
    '--services-listen <host:port>',
    'with --services: address of the gateway (default: 127.0.0.1:8080)',
  ),
  servicesCertDir: setting(
    withGroup,
    '--services-cert-dir <dir>',
    'with --services: directory with a certificate for each domain, such as /etc/letsencrypt/live; read again every 10 s',
  ),
  servicesCallerRate: setting(
    withGroup,
    '--services-caller-rate <rate>',
    'with --services: requests that one caller may send, such as 20/s or 600/m (default: no limit)',
  ),
  servicesCallerBurst: setting(
    withGroup,
    '--services-caller-burst <n>',
    'with --services: requests that one caller may send at once (default: the number in the rate)',
  ),
  servicesCallerConnections: setting(
    withGroup,
    '--services-caller-connections <n>',
    'with --services: connections, and open requests, that one caller may have (default: no limit)',
  ),
  servicesCallerProxies: setting(
    withGroup,
    '--services-caller-proxies <range,...>',
    'with --services: proxies whose X-Forwarded-For names the caller, such as 10.0.0.0/8 (default: every peer with --insecure, else none)',
  ),
  servicesCallerExempt: setting(
    withGroup,
    '--services-caller-exempt <range,...>',
    'with --services: addresses of callers without limits (default: none)',
  ),
  servicesCallerIpv6Prefix: setting(
    withGroup,
    '--services-caller-ipv6-prefix <bits>',
    'with --services: IPv6 addresses with this prefix in common are one caller (default: 64)',
  ),
  servicesSiteTimeout: setting(
    withGroup,
    '--services-site-timeout <interval>',
    'with --services: how long a website may be silent before its answer begins (default: 1m)',
  ),
  servicesMetricsListen: setting(
    withGroup,
    '--services-metrics-listen <host:port>',
    'with --services: address of the metrics of the gateway (default: none)',
  ),
  dashboardListen: setting(
    withGroup,
    '--dashboard-listen <host:port>',
    'with --services: address of the dashboard, or off (default: 127.0.0.1:8082)',
  ),
  dashboardReadOnly: setting(
    withGroup,
    '--dashboard-read-only',
    'with --services: nothing can be changed through the dashboard',
  ),
  quotaBytes: setting(
    readSize,
    '--quota-bytes <bytes>',
    "first value of the cluster's quota, such as 2G (default: none)",
  ),
  quotaKeys: setting(count(), '--quota-keys <n>', "first value of the cluster's quota of keys (default: none)"),
  historyRevisions: setting(
    count(),
    '--history-revisions <n>',
    'first value of how many past revisions the cluster keeps (default: 100000)',
  ),
  historyBytes: setting(
    readSize,
    '--history-bytes <bytes>',
    'first value of how much history the cluster keeps (default: 256M in a new cluster)',
  ),
  leaseKeys: setting(count(), '--lease-keys <n>', 'first value of how many keys one lease can have (default: 10000)'),
  transactionKeys: setting(
    count(),
    '--transaction-keys <n>',
    'first value of how many keys one transaction may change (default: 10000)',
  ),
  previousBytes: setting(
    readSize,
    '--previous-bytes <bytes>',
    'first value of the size of the previous records that one write may return (default: 4M)',
  ),
  backupDir: setting(
    withGroup,
    '--backup-dir <dir>',
    'make scheduled backups into this folder; of the members that have one, one makes each backup (default: none)',
  ),
  backupSchedule: setting(
    withGroup,
    '--backup-schedule <when>',
    'an interval such as 30m or 6h, or a cron expression in UTC such as "0 3 * * *" (default: 1h)',
  ),
  backupContinuous: setting(
    withGroup,
    '--backup-continuous <interval>',
    'also save and ship the changes at this interval, such as 10s (default: only full backups)',
  ),
  backupEnvironment: setting(
    withGroup,
    '--backup-environment <name>',
    'name of this installation in its continuous backup, such as production (default: default)',
  ),
  backupKeep: setting(
    withGroup,
    '--backup-keep <n>',
    'how many backups of this cluster stay in the folder (default: 24)',
  ),
  backupEncryptTo: setting(
    withGroup,
    '--backup-encrypt-to <key,...>',
    'encrypt backups to these public keys of age, and include the cluster secret (default: plain files)',
  ),
  backupCommand: setting(
    withGroup,
    '--backup-command <command>',
    'shell command that ships each verified backup elsewhere; "$1" is the file (default: none)',
  ),
  backupFetchCommand: setting(
    withGroup,
    '--backup-fetch-command <command>',
    'with --discover: shell command that copies all shipped files into the folder "$1", so that empty replicas restore them (default: none)',
  ),
  backupListCommand: setting(
    withGroup,
    '--backup-list-command <command>',
    'shell command that prints the names of all shipped files; the fetch command then copies only those in the file "$2" (default: none)',
  ),
  backupMustExist: setting(
    withGroup,
    '--backup-must-exist',
    'empty replicas wait if the fetched archive has no backup, even before --found-until',
  ),
  backupKeyFile: setting(
    withGroup,
    '--backup-key-file <file>',
    'file with the private key that opens a fetched archive (default: none)',
  ),
  backupTimeoutMs: setting(
    withGroup,
    '--backup-timeout-ms <ms>',
    'time limit for one backup with its command; a backup that is due for longer is overdue (default: 3600000)',
  ),
  etcdCompatible: setting(
    orElse(readBoolean, false),
    '--etcd-compatible',
    "loosen logins for etcd's clients: use prolongs a token, and any token renews a lease that came from etcd",
  ),
  authTokenTtl: nodeSetting(
    'authTokenTtlMs',
    readLifetime,
    '--auth-token-ttl <seconds|time>',
    'how long a login token lasts, such as 30m; a bare number is seconds (default: 1h)',
  ),
  watchProgressMs: setting(
    milliseconds(100, 86_400_000),
    '--watch-progress-ms <ms>',
    "how often a quiet watch over etcd's API is told the revision, if it has asked for that (default: 600000)",
  ),
  watchMemory: nodeSetting(
    'watchMemory',
    orElse(choice(...memoryModes), 'dedicated'),
    '--watch-memory <mode>',
    'when this member is short of memory: dedicated (at 55 % of its heap), shared (at 65 %) or off (default: dedicated)',
  ),
  flagsUpTo: nodeSetting(
    'flagsUpTo',
    count(255),
    '--flags-up-to <n>',
    'during an upgrade: switch no flag above this number (at least 26) on, so that members can go back to the old release',
  ),
  webAssembly: nodeSetting(
    'webAssembly',
    readBoolean,
    '--web-assembly <boolean>',
    'false: run no WebAssembly, so that no programs can be deployed and members that cannot run it may join (default: true)',
  ),
  tickMs: nodeSetting(
    'tickMs',
    milliseconds(1, 60_000),
    '--tick-ms <ms>',
    'milliseconds between two heartbeats of the leader (default: 50)',
  ),
  electionTimeoutMs: nodeSetting(
    'electionTimeoutMs',
    milliseconds(3, 600_000),
    '--election-timeout-ms <ms>',
    'milliseconds without a leader before an election, at least 3 ticks (default: 500)',
  ),
  callTimeoutMs: nodeSetting(
    'callTimeoutMs',
    milliseconds(0, 3_600_000),
    '--call-timeout-ms <ms>',
    'milliseconds until a method of --programs is interrupted; 0 for never (default: 30000)',
  ),
  minFreeDiskBytes: nodeSetting(
    'minFreeDiskBytes',
    readSize,
    '--min-free-disk-bytes <bytes>',
    'free room below which the disk is short (default: 480 MiB, less on a small disk)',
  ),
  scrubInterval: nodeSetting(
    'scrubIntervalMs',
    readInterval,
    '--scrub-interval <time|off>',
    'time in which all data is read once to find and repair damage, such as 7d, or off (default: 1d)',
  ),
  logLevel: setting(
    orElse(choice('debug', 'info', 'warn', 'error', 'silent'), 'info'),
    '--log-level <level>',
    'debug, info, warn, error or silent (default: info)',
  ),
  logFormat: setting(
    orElse(choice('auto', 'json', 'pretty'), 'auto'),
    '--log-format <format>',
    'json, pretty or auto: pretty on a terminal, else json (default: auto)',
  ),
  shutdownGraceMs: setting(
    milliseconds(1, 600_000),
    '--shutdown-grace-ms <ms>',
    'how long a stop may take, in milliseconds, before the process ends anyway (default: 10000; with --discover, 120000)',
  ),
  exitWithParent: setting(
    orElse(readBoolean, false),
    '--exit-with-parent',
    'stop when standard input closes, so that no server outlives the process that started it',
  ),
} as const satisfies Record<string, Setting>

export type SettingName = keyof typeof settings

/** The values of the rows that have a parser. */
export type SettingValues = {
  readonly [Name in SettingName as ReaderOf<Name> extends undefined ? never : Name]: ReturnType<
    NonNullable<ReaderOf<Name>>
  >
}

type ReaderOf<Name extends SettingName> = (typeof settings)[Name]['read']

/** All names, in the order of the table. */
export const settingNames = Object.keys(settings) as readonly SettingName[]

/** `--data-dir` of `--data-dir <dir>`. */
export function flagName({ flag }: Pick<Setting, 'flag'>): string {
  return flag.split(' ', 1)[0] ?? flag
}
