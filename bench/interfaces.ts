/**
 * Times the calls of every interface at their usual size and at ten times that, beside the newest release and a peer. It shows
 * what has become slower, and what grows faster than its input. Needs `redis-server`, `etcd` and `etcdctl`.
 *
 *   npm run bench -- interfaces [--only node,stores,client,etcd,commands,bullmq] [--rounds 3]
 */
import { join, resolve } from 'node:path'
import { findReleases, unpack } from './budgets/release.ts'
import { etcdVersion } from './cluster/etcd.ts'
import { withDirectory } from './harness/directory.ts'
import { refuse, scriptArgs } from './harness/usage.ts'
import { timeEmbedded } from './interfaces/embedded.ts'
import { timeBullmq, timeServers } from './interfaces/servers.ts'
import type { System } from './redis/deployment.ts'
import { redisVersion } from './redis/server.ts'

const parts = ['node', 'stores', 'client', 'etcd', 'commands', 'bullmq'] as const
const { values } = scriptArgs('bench/interfaces.ts', {
  options: { only: { type: 'string', default: parts.join(',') }, rounds: { type: 'string', default: '3' } },
})
const only = values.only
  .split(',')
  .map((name) => parts.find((part) => part === name) ?? refuse(`--only takes ${parts.join(', ')}`))
const rounds = Number(values.rounds)
if (!Number.isInteger(rounds) || rounds < 1) refuse('--rounds takes a whole number above 0')
const release = findReleases().at(-1) ?? refuse('the folder NITROSTATE_RELEASES has no packed release')
const peers = `Redis ${redisVersion() ?? refuse('PATH lacks redis-server')}, etcd ${etcdVersion() ?? refuse('PATH lacks etcd')}`

// The handlers of `exit` end the suspended processes, and a signal would skip them.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => process.exit(1))
console.log(`Node ${process.version}, ${peers}. A ratio is this build's median time divided by that of the other.`)
await withDirectory(async (directory) => {
  const ours = { title: 'this build', root: resolve('.') }
  const builds = [ours, { title: release.version, root: unpack(release.archive, join(directory, 'release')) }]
  const systems: System[] = [
    ...builds.map((build) => ({ ...build, kind: 'node' as const })),
    { title: 'Redis', kind: 'redis', appendfsync: 'always', replicas: 0 },
  ]
  for (const part of only) {
    if (part === 'node' || part === 'stores') await timeEmbedded(part, systems, directory, rounds)
    else if (part === 'bullmq') await timeBullmq(ours, directory, rounds)
    else await timeServers(part, builds, directory, rounds)
  }
})
