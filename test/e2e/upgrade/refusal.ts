/**
 * Tests servers of an old release in a cluster that has activated a flag (feature gate) which they lack. They must exit
 * by themselves, and change no data.
 */
import { join } from 'node:path'
import type { Cluster, Report } from '../harness/index.ts'
import { expect, until } from '../harness/index.ts'
import { contentsOf, differences } from './directory.ts'
import type { Replacement, RollingUpgrade } from './rolling.ts'

export interface RefusalOptions {
  readonly cluster: Cluster
  readonly rolling: RollingUpgrade
  /** All members. */
  readonly names: readonly string[]
  /** The name of a server that is not a member yet. */
  readonly newcomer: string
  readonly directory: string
  readonly old: Replacement
  readonly current: Replacement
  /** The first flag that the old release lacks, as messages name it: `flag 2`. */
  readonly flag: string
}

/** Every start records the end of the log in this file, so it may change while the log's contents do not. */
const marker = 'log/witness'

export async function refusal(report: Report, options: RefusalOptions): Promise<void> {
  const { cluster, rolling, names, newcomer, old, current, flag } = options
  const [, stopped = '', killed = ''] = names
  report.section('the old release, when it is too late')

  for (const [name, how] of [[stopped, 'stop'] as const, [killed, 'kill'] as const]) {
    const did = how === 'stop' ? 'was stopped' : 'was killed'
    await report.check(`${name} ${did}: the old release ends and leaves the data as it was`, () =>
      startTooLate(options, name, how),
    )
    await report.check(`${name} comes back with this build and catches up`, () => cluster.whole(names))
  }

  // An existing member finds the flag in its own state, and exits before it connects. A new member has to ask a peer.
  await report.check(
    'a new member of the old release ends, and the log of a member that it asked names the flag',
    async () => {
      const { admin } = await cluster.client(names)
      await admin.addMember(newcomer, cluster.at(newcomer).address)
      const marks = names.map((name) => cluster.server(name).stderr.length)
      rolling.use(old)
      const server = cluster.start(newcomer, { join: names })
      const why = await endOf(server)
      rolling.use(current)
      const told = (name: string, at: number): boolean =>
        cluster
          .server(name)
          .stderr.slice(marks[at])
          .includes(`${newcomer} lacks what is in force in this cluster: ${flag}`)
      // The new member exits at the first rejection, perhaps before it has asked all members.
      await until('one names it', () => names.some(told), { why: () => cluster.tails(names) })
      await admin.removeMember(newcomer)
      return why
    },
  )
}

/** Starts the old release on a member's data, compares the data, and starts this build again. */
async function startTooLate(
  { cluster, rolling, directory, old, current }: RefusalOptions,
  name: string,
  how: 'stop' | 'kill',
): Promise<string> {
  const { dataDir } = cluster.at(name)
  const copies = join(directory, 'copies')
  let remark = ''
  await rolling.away(name, async () => {
    await cluster.server(name)[how]()
    const before = await contentsOf(dataDir, copies)
    rolling.use(old)
    try {
      const why = await endOf(cluster.start(name))
      const { changed, opened } = differences(before, await contentsOf(dataDir, copies))
      const data = changed.filter((path) => path !== marker)
      expect(data.length === 0, () => `it changed ${data.join(', ')}\n${why}`)
      const touched = [...changed, ...opened.map((database) => `${database} (same records)`)]
      remark = `${why}; it touched ${touched.join(', ') || 'nothing'}`
    } finally {
      rolling.use(current)
      await cluster.server(name).kill()
      cluster.start(name)
    }
  })
  return remark
}

/** Waits for the end of a server that must stop by itself; resolves with the reason that it gives. */
async function endOf(server: ReturnType<Cluster['start']>): Promise<string> {
  const { code } = await server.end(30_000)
  const why = /^error: (Unsupported(?:Version|Format): .*)$/m.exec(server.stderr)?.[1]
  expect(code === 1 && why !== undefined, () => `it ended with ${code}:\n${server.tail()}`)
  return why
}
