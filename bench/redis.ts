/**
 * Compares three replicas that each embed a node with the newest release, and with the same three processes on Redis: calls of
 * sessions, counters, locks and puts, whole web requests, and a flood of refused ones. `jobs` compares queues with BullMQ, and `backlog` a long
 * queue with a short one. `messages` compares channels with Redis's publish and subscribe, also under Socket.IO, and
 * `subscriptions` their memory. `bullmq` compares BullMQ on both systems, and `bullmq-memory` their memory after many removed jobs.
 * Needs `redis-server`.
 *
 *   npm run bench -- redis --only session-read,session-write,counter,lock,put,put-with-leases [--rounds 3 --seconds 1 --warmup 4 --in-flight 1,100]
 *   npm run bench -- redis --only page,limited-page [--rounds 3 --seconds 1 --warmup 4 --delays 0,0.5]
 *   npm run bench -- redis --only express,fastify,flood [--rounds 3 --seconds 1 --warmup 4]
 *   npm run bench -- redis --only jobs,backlog,priorities [--rounds 3 --jobs 20000 --backlog 1000000]
 *   npm run bench -- redis --only bullmq,bullmq-memory [--rounds 3 --jobs 20000 --removed 1000000]
 *   npm run bench -- redis --only messages [--rounds 3 --messages 20000 --layers publish,Socket.IO --bytes 100,20000 --channels 1,10000 --profile FOLDER]
 *   npm run bench -- redis --only subscriptions [--subscriptions 100000]
 *
 * Without `--only`, all parts run. The systems take turns within each round. An extra first round, of `--warmup` seconds for calls
 * and requests, is discarded. Calls and requests also take these options:
 *
 *   --beside LIST      the systems beside this build (default: release,redis,redis-wait,redis-everysec)
 *   --baseline FOLDER  a built checkout that takes the place of the release
 *   --profile FOLDER   after each part, samples this build's replicas for `--warmup` seconds, and writes their profiles there
 */
import { execFileSync } from 'node:child_process'
import { resolve } from 'node:path'
import { findReleases, unpack } from './budgets/release.ts'
import { coreCount, loadPerCore } from './cluster/proc.ts'
import { significant } from './harness/markdown.ts'
import { scriptArgs } from './harness/usage.ts'
import { compareBackends, measureMemory } from './redis/bullmq.ts'
import type { System } from './redis/deployment.ts'
import { compareBacklogs, comparePriorities, compareWithBullmq } from './redis/jobs.ts'
import { layers } from './redis/pubsub-messages.ts'
import { compareMessages, compareSubscriptions } from './redis/pubsub.ts'
import { compareRequests, requestParts } from './redis/requests.ts'
import { redisVersion } from './redis/server.ts'

const redisSystems: Readonly<Record<string, System>> = {
  redis: { title: 'one Redis', kind: 'redis', appendfsync: 'always', replicas: 0 },
  'redis-wait': { title: 'Redis with replicas', kind: 'redis', appendfsync: 'always', replicas: 2 },
  'redis-everysec': { title: 'Redis, synced once a second', kind: 'redis', appendfsync: 'everysec', replicas: 0 },
}
const systemNames = ['release', ...Object.keys(redisSystems)]
const parts = [...requestParts, 'jobs', 'backlog', 'priorities', 'bullmq', 'bullmq-memory', 'messages', 'subscriptions']
const { values } = scriptArgs('bench/redis.ts', {
  options: {
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '1' },
    warmup: { type: 'string', default: '4' },
    'in-flight': { type: 'string', default: '1,100' },
    delays: { type: 'string', default: '0,0.5' },
    only: { type: 'string', default: parts.join(',') },
    beside: { type: 'string', default: systemNames.join(',') },
    baseline: { type: 'string' },
    profile: { type: 'string' },
    jobs: { type: 'string', default: '20000' },
    backlog: { type: 'string', default: '1000000' },
    removed: { type: 'string', default: '1000000' },
    messages: { type: 'string', default: '20000' },
    layers: { type: 'string', default: layers.join(',') },
    bytes: { type: 'string', default: '100,20000' },
    channels: { type: 'string', default: '1,10000' },
    subscriptions: { type: 'string', default: '100000' },
  },
})
const [rounds, measureMs, warmupMs] = [
  Number(values.rounds),
  1000 * Number(values.seconds),
  1000 * Number(values.warmup),
]
const inFlights = values['in-flight']
  .split(',')
  .map(Number)
  .toSorted((a, b) => b - a)
const delaysMs = values.delays.split(',').map(Number)
if (!delaysMs.every((ms) => ms >= 0 && ms <= 100)) refuse('--delays takes milliseconds from 0 to 100')
const only = values.only.split(',')
if (!only.every((name) => parts.includes(name))) refuse(`--only takes ${parts.join(', ')}`)
const beside = values.beside.split(',')
if (!beside.every((name) => systemNames.includes(name))) refuse(`--beside takes ${systemNames.join(', ')}`)
const [jobs, backlog, removed] = [Number(values.jobs), Number(values.backlog), Number(values.removed)]
const [messages, subscriptions] = [Number(values.messages), Number(values.subscriptions)]
const [sizes, channelCounts] = [values.bytes.split(',').map(Number), values.channels.split(',').map(Number)]
const traffics = values.layers.split(',').flatMap((name) => {
  const layer = layers.find((one) => one === name) ?? refuse(`--layers takes ${layers.join(', ')}`)
  return sizes.flatMap((messageBytes) => channelCounts.map((channels) => ({ layer, messageBytes, channels })))
})
if (backlog < 1_000) refuse('--backlog is at least 1000')
if (
  ![rounds, jobs, backlog, removed, messages, subscriptions, ...inFlights, ...sizes, ...channelCounts].every(
    (one) => Number.isInteger(one) && one > 0,
  )
)
  refuse(
    '--rounds, --jobs, --backlog, --removed, --messages, --bytes, --channels, --subscriptions and --in-flight take whole numbers above 0',
  )
if (!(measureMs > 0 && warmupMs > 0)) refuse('--seconds and --warmup take numbers above 0')
const version = redisVersion() ?? refuse("redis-server is not in PATH; Debian's package has the same name")

console.log(
  `${coreCount()} cores, node ${process.version}, Redis ${version}; ${significant(loadPerCore())} runnable processes per core before`,
)
if (requestParts.some((part) => only.includes(part))) {
  // This build runs as a package, as the release does.
  execFileSync('npm', ['run', '--silent', 'build'], { stdio: 'inherit' })
  // The handlers of `exit` end the suspended processes, and a signal would skip them.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => process.exit(1))
  console.log('Medians of the rounds. A ratio is their quotient (the lowest-highest ratio within one round).')
  await compareRequests(othersIn, {
    parts: only,
    rounds,
    measureMs,
    warmupMs,
    inFlights,
    delaysMs,
    profiles: values.profile,
  })
}
if (only.includes('jobs')) await compareWithBullmq(rounds, jobs)
if (only.includes('backlog')) await compareBacklogs(rounds, jobs, backlog)
if (only.includes('priorities')) await comparePriorities(rounds, jobs)
if (only.includes('bullmq')) await compareBackends(rounds, jobs)
if (only.includes('bullmq-memory')) await measureMemory(removed)
if (only.includes('messages')) await compareMessages({ rounds, messages, traffics, profiles: values.profile })
if (only.includes('subscriptions')) await compareSubscriptions(subscriptions)

function othersIn(folder: string): System[] {
  return beside.flatMap((name) => redisSystems[name] ?? earlierBuild(folder))
}

function earlierBuild(folder: string): System[] {
  if (values.baseline !== undefined) return [{ title: 'baseline', kind: 'node', root: resolve(values.baseline) }]
  const release = findReleases().at(-1)
  if (release !== undefined) return [{ title: release.version, kind: 'node', root: unpack(release.archive, folder) }]
  console.log('The release is left out, because the folder NITROSTATE_RELEASES has none.')
  return []
}

function refuse(message: string): never {
  process.stderr.write(`${message}\n`)
  process.exit(2)
}
