/**
 * Runs end-to-end scenarios: `npm run e2e -- NAME[,NAME...] [options]`. Several scenarios run in sequence, and each
 * gets all options. README.md explains `--consensus bft`.
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { handleHelp } from '../../bench/harness/usage.ts'
import { chooseBft } from './harness/consensus.ts'
import { expect, Report } from './harness/report.ts'

const scripts: Readonly<Record<string, string>> = {
  failover: 'leaders are killed while clients write',
  partitions: 'a real network is partitioned under Raft and BFT; needs ip, nft and network namespaces',
  membership: 'members join, leave, restart in turn and stall, and a founder comes back with an empty disk',
  replicas: 'identical replicas found a cluster, are scaled and rolled, and lose disks and addresses',
  founding: 'first deploys, and later ones during a partition or after an archive is gone; needs network namespaces',
  tutorial: 'the programs of the README, and each step of the tutorial; needs curl',
  shop: 'the example shop with 2,000 users, through rolling deploys and killed leaders; needs chromium and prometheus',
  sessions: '1,000 logins and logouts with a redirect on three replicas, on Express and on Fastify',
  chat: 'Socket.IO chats through deploys, kills and freezes; needs chromium, network namespaces, the previous release and redis-server',
  thirdparty: 'Parse Server and Better Auth through a rolling deploy and a killed leader; needs PostgreSQL',
  damage: 'every file of a node is damaged',
  recover: 'lost majorities, new addresses, backups, deleted keys, hidden damage, and a new authority',
  input: 'bad input of every kind',
  durability: 'nothing is promised before it is on disk; needs strace',
  state: 'transactions, watches, leases and sessions',
  'read-leases': 'no leased read is stale through kills, pauses, partitions, transfers and a removal',
  watch: 'a thousand watches while leaders are killed',
  etcd: 'clients of etcd, as they are',
  redis: 'the rows of the page "Moving from Redis", beside a real Redis and BullMQ; needs redis-server',
  bullmq: '100,000 jobs of BullMQ through failures and a deploy, a full cluster, NestJS and bull-board; needs chromium',
  'bullmq-redis': 'the same random calls of BullMQ on a node and on a real Redis; needs redis-server',
  differ: 'the same requests, changes of members and failures on etcd and on our servers; needs etcd',
  moving: 'keys, leases and users move in from a real etcd, and keys and leases back out; needs etcd and etcdutl',
  kubernetes: 'a control plane of Kubernetes moves from etcd, and works through restarts; needs their programs',
  locks: 'processes fight for locks while servers and holders are killed',
  bundle: 'the built package: each class once and with its name, stack traces, and what a process loads',
  install: 'the package from git and from a file, its command, types and examples',
  toolchains: 'the package under npm, pnpm and Yarn, in bundles and Jest, and on Bun and Deno',
  frameworks: 'the recipes for frameworks on three replicas, through a rebuild, a deploy and a disk that fails',
  upgrade: 'members are replaced by those of another release while clients work; needs etcdctl',
  adoption: 'replicas are updated, rolled back, and adopt BullMQ in one deploy; needs the previous release',
  logins: 'companies, pages and services log in; needs chromium',
  pages: 'foreign web pages try to call services; needs chromium',
  browser: 'a web page connects, watches, locks, and logs in as a device; needs chromium',
  documents: 'fifty devices while servers die, devices that sleep, tabs of a browser; needs chromium',
  mesh: 'devices without a cluster or its majority, cursors in pages, strangers; needs chromium',
  notes: 'the example notes in two browsers, with and without its server; needs chromium',
  react: 'the React example shows a mirror, a document and presence live; needs chromium',
  yjs: 'CodeMirror and Quill through two gateways, while one of them and a server die; needs chromium',
  editors: 'Tiptap with a pasted image, boards of a million moves, documents of 30 MiB; needs chromium',
  volume: 'a million puts, then all servers die at once',
  expiry: 'a million writes with a time to live, keys that expire together, counters across a killed leader',
  exhaustion: 'small disks and heaps are filled with every kind of data; needs unshare',
  trust: 'encrypted links, invites, certificates, and those who have to stay out; needs etcdctl',
  helm: 'the Helm chart on a real API server, its pods as processes, and the Grafana dashboard; needs their programs',
  deploy: 'the files for systemd, Docker, Compose, Kubernetes and Prometheus; needs the tools of all but Docker',
  liar: 'one of four members of a BFT cluster lies, while the others are killed',
  receipts: 'clients that trust no member, against one that forges, replays and withholds; needs chromium',
  ledger: 'the example ledger of four companies, and its receipts in a browser; needs chromium',
  draws: 'draws through crashes, new members and a backup, with a dealer that cheats; needs chromium',
  modules: 'deployed programs through crashes and a backup, and a hostile one; needs clang and lld',
  endless: 'methods that never end are interrupted and skipped, under Raft and BFT',
  programs: 'each mistake that the rules of determinism name, in a method under load',
  lottery: 'the example lottery in a browser; needs chromium',
  service: 'apps call each other while they restart, die, and have no servers; clients of gRPC and Connect',
  streams: 'broadcasts, streams, config and records of apps; needs etcdctl and PostgreSQL',
  plugs: 'the same services on Consul, etcd, Kubernetes, NATS and PostgreSQL, which restart; needs their programs',
  jobs: '100,000 delayed and failing jobs, while consumers and the leader are killed',
  queues: '100,000 jobs of a queue, while workers are killed and frozen, and leaders are killed',
  backlog: 'a queue in a stored procedure works off 50,000 jobs at the quota; restarts and a restore above it',
  grpc: "grpcurl and Connect's web client at an app and through the gateway; needs grpcurl",
  tracing: 'a request through the gateway, two services and a stream is one trace of OpenTelemetry',
  run: 'services under runners and behind the gateway, while any of them is killed',
  apps: 'projects of Next.js, Express, Socket.IO, NestJS, pnpm and Yarn under a runner; needs chromium',
  dashboard: 'the pages of the dashboard in a browser; needs chromium',
  soak: 'an hour of steady use with restarts and backups; memory, disk, descriptors and latency over time',
  day: 'one day with all parts, by the lines of the installed manual; needs chromium and etcdctl',
}

/** The scripts that take `--consensus bft`. */
const withBft = ['trust', 'documents', 'yjs', 'modules', 'draws', 'service', 'streams', 'jobs', 'queues', 'run']

/** About how many minutes a script took on two busy cores. */
const minutes: Readonly<Partial<Record<string, string>>> = {
  failover: '4',
  partitions: '7',
  membership: '2',
  replicas: 'more than 15',
  founding: '7',
  chat: '7',
  damage: '14',
  input: '3',
  durability: '1',
  state: '1',
  'read-leases': '5',
  watch: '2',
  etcd: '3',
  differ: '3',
  locks: '5',
  install: 'more than 5',
  volume: '4',
  expiry: '4',
  exhaustion: '4',
  documents: '3',
  liar: '3',
  soak: '62',
}

const [list, ...options] = process.argv.slice(2).flatMap((word) => word.split(/(?<=^--consensus)=/))
const names = list?.split(',') ?? []
const isAsked = list === undefined || list === '--help' || list === '-h'
if (names.length === 0 || names.some((name) => !Object.hasOwn(scripts, name))) {
  const lines = Object.entries(scripts).map(([name, about]) => {
    const time = minutes[name]
    return `  ${name.padEnd(14)}${about}${time === undefined ? '' : ` (${time} min)`}\n`
  })
  const bft = `With --consensus bft, these run on BFT with a member that lies: ${withBft.join(', ')}.`
  const usage = `usage: npm run e2e -- NAME[,NAME...] [options]\n\n${lines.join('')}\nTimes are for two busy cores.\n${bft}\n`
  if (isAsked) process.stdout.write(usage)
  else process.stderr.write(`there is no script ${list}\n${usage}`)
  process.exit(isAsked ? 0 : 2)
}

function refuse(message: string): never {
  process.stderr.write(`${message}\n`)
  process.exit(2)
}

const consensusAt = options.indexOf('--consensus')
if (consensusAt >= 0) {
  const protocol = options[consensusAt + 1]
  if (protocol !== 'raft' && protocol !== 'bft') refuse('--consensus takes raft or bft')
  const unable = names.find((name) => !withBft.includes(name))
  if (unable !== undefined) refuse(`${unable} does not take --consensus; these do: ${withBft.join(', ')}`)
  if (protocol === 'bft') chooseBft()
}

if (names.length === 1) {
  handleHelp(`test/e2e/${names[0]}.ts`, options)
  process.argv.splice(2, Infinity, ...(consensusAt < 0 ? options : options.toSpliced(consensusAt, 2)))
  await import(`./${names[0]}.ts`)
} else {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.once(signal, () => process.exit(1))
  const report = new Report()
  for (const name of names) {
    await report.check(name, async () => {
      // Use a child process, because each script exits its process.
      const child = fork(fileURLToPath(import.meta.url), [name, ...options])
      const stop = (): boolean => child.kill()
      process.once('exit', stop)
      const [code, signal] = await once(child, 'exit')
      process.off('exit', stop)
      expect(code === 0, `ended with ${signal ?? code}`)
    })
  }
  process.exitCode = report.finish()
}
