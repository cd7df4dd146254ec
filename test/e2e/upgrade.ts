/**
 * A running cluster is upgraded from the packed release to this build, one member after the other, back, and forth again, while clients of
 * both releases and of etcd write, read, watch and hold locks. Nobody may notice. At last flag 2 comes into force, and the old release
 * has to stay out.
 *
 * `--seconds` is how long clients work, by default 180. `--short` is a run for every change: ten clients of each release, and members are
 * replaced as fast as it goes. Takes the packed release, and npm's registry (see `../compat/builds.ts`).
 */
import { spawn } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { reactions } from '../../bench/budgets/limits.ts'
import { install, packedReleases } from '../compat/builds.ts'
import type { Builds } from '../compat/builds.ts'
import { atExit, Cluster, expect, main, measured, nitrostate, sleep, until } from './harness/index.ts'
import { Crowd } from './upgrade/crowd.ts'
import { Documents } from './upgrade/documents.ts'
import { EtcdClients } from './upgrade/etcd.ts'
import { Hashes } from './upgrade/hashes.ts'
import { refusal } from './upgrade/refusal.ts'
import { Rolling } from './upgrade/rolling.ts'
import type { Replacement } from './upgrade/rolling.ts'
import { Wrongs } from './upgrade/wrongs.ts'

const names = ['n1', 'n2', 'n3']
const newcomer = 'n4'
/** What the end takes, when the old release is refused. */
const endSeconds = 20
/** A client of gRPC waits before it tries again, and npm etcd3 leaves a member alone for 5 s after three failures. */
const graceMs = 6_000

await main('upgrade', async ({ report, directory, only }) => {
  const { values } = parseArgs({
    args: [...only],
    options: { seconds: { type: 'string', default: '180' }, short: { type: 'boolean', default: false } },
  })
  const seconds = values.short ? 0 : Number(values.seconds)
  const clientsEach = values.short ? 10 : 50
  expect(seconds >= 0, `--seconds ${values.seconds}`)
  removeWhenInterrupted(directory)
  const [{ released, current }] = (await install(directory, packedReleases('0.1.0'))) as [Builds]
  const held: Replacement = { build: current, args: ['--flags-up-to', '1'] }
  const old: Replacement = { build: released, args: [] }
  const whole: Replacement = { build: current, args: [] }

  const args: string[] = []
  const cluster = await Cluster.make({ directory, founders: names, others: [newcomer], args })
  const rolling = new Rolling(cluster, args, released)
  const wrongs = new Wrongs()
  const holders = join(directory, 'holders')
  mkdirSync(holders)
  const closing: (() => Promise<void>)[] = []
  try {
    report.section(`${clientsEach} clients of each release and those of etcd, on three servers of the old release`)
    rolling.use(old)
    await cluster.startWhole(names)
    const shared = { endpoints: cluster.endpoints(names), clients: clientsEach, holders }
    const crowds = await Promise.all([
      Crowd.start(released, { ...shared, own: 'old', watched: 'new' }, wrongs.add),
      Crowd.start(current, { ...shared, own: 'new', watched: 'old' }, wrongs.add),
    ])
    closing.push(...crowds.map((crowd) => () => crowd.close()))
    const etcd = names.map((name) => {
      const wasAway = (fromMs: number, toMs: number): boolean => rolling.wasAway(name, fromMs, toMs, graceMs)
      const wasOld = (): boolean => rolling.wasOld(name)
      return new EtcdClients({ name, address: cluster.at(name).address, holders, wrong: wrongs.add, wasAway, wasOld })
    })
    closing.push(...etcd.map((clients) => () => clients.close()))
    await report.check('all connect and watch', async () => {
      await Promise.all([...crowds.map((crowd) => crowd.next('open')), ...etcd.map((clients) => clients.start())])
    })
    for (const crowd of crowds) crowd.order({ kind: 'write' })
    const hashes = new Hashes(cluster, names)
    const documents = new Documents(cluster, names, directory)
    closing.push(() => documents.close())
    await report.check('documents are refused by the old release, and the error says why', () => documents.refused())
    const startMs = performance.now()

    const rounds: readonly (readonly [string, Replacement])[] = [
      ['this build with --flags-up-to 1', held],
      ['the old release again', old],
      ['this build with --flags-up-to 1 once more', held],
      ['this build without that option', whole],
    ]
    const slotMs = (Math.max(0, seconds - endSeconds) * 1000) / (rounds.length * names.length)
    for (const [what, by] of rounds) {
      report.section(`members are replaced by ${what}`)
      for (const name of names) {
        await report.check(`${name} is ready again`, async () => {
          const tookMs = await rolling.replace(name, by)
          await cluster.whole(names)
          return measured(reactions.replacement, tookMs)
        })
        await sleep(Math.max(0, startMs + rolling.tookMs.length * slotMs - performance.now()))
      }
      if (by === held) {
        await report.check('flag 2 is held back', async () => {
          const active = await activeOn(cluster)
          expect(!active.flat().includes('flag 2'), `in force is ${JSON.stringify(active)}`)
        })
        await report.check('so are documents, and the error says why', () => documents.refused())
      }
    }
    await report.check('flag 2 comes into force on all members', async () => {
      await until('it is active', async () => (await activeOn(cluster)).every((names) => names.includes('flag 2')))
    })
    await report.check('documents come into use, also on a device that was refused before', () => documents.used())

    await refusal(report, { cluster, rolling, names, newcomer, directory, old, current: whole })

    report.section('what clients saw')
    await report.check('all come to their end', async () => {
      for (const crowd of crowds) crowd.order({ kind: 'stop' })
      const [before, after] = await Promise.all(crowds.map((crowd) => crowd.next('stopped')))
      crowds[0]?.order({ kind: 'check', lastWatched: after?.last ?? [] })
      crowds[1]?.order({ kind: 'check', lastWatched: before?.last ?? [] })
      await Promise.all([...crowds.map((crowd) => crowd.next('checked')), ...etcd.map((clients) => clients.stop())])
      for (const [release, stopped] of [['old', before] as const, ['new', after] as const]) {
        const { requests = 0, grants = 0, worstMs = 0 } = stopped ?? {}
        report.note(
          `${release} release: ${requests} requests, ${grants} locks, the longest took ${worstMs.toFixed(0)} ms`,
        )
      }
      for (const [at, { written, refused, grants, canceled }] of etcd.entries()) {
        report.note(`etcd's at ${names[at]}: ${written} writes, ${grants} locks, ${refused} refused while it was away`)
        if (canceled > 0) report.note(`  its watch of etcdctl was canceled ${canceled} times by the old release`)
      }
      return `after ${((performance.now() - startMs) / 1000).toFixed(0)} s`
    })
    await report.check('no request failed, but those of etcd to a member that was away', () => wrongs.check('requests'))
    await report.check('no acknowledged write is lost or undone', () => wrongs.check('writes'))
    await report.check('no watch missed anything', () => wrongs.check('watches'))
    await report.check('no lock was held by two at a time, or lost', () => wrongs.check('locks'))
    await report.check('documents have all changes', () => documents.compare())
    await report.check('hashes agreed all the time', () => hashes.stop())
    await report.check('and at the end', () => cluster.hashesAgree(names))
  } finally {
    await Promise.allSettled(closing.map((close) => close()))
    await cluster.close()
  }
})

/** What is in force, by member, as the command line tells it. */
async function activeOn(cluster: Cluster): Promise<readonly (readonly string[])[]> {
  const { code, out, err } = await nitrostate([
    'status',
    '-o',
    'json',
    '--endpoints',
    cluster.endpoints(names).join(','),
  ])
  expect(code === 0, `nitrostate status ends with ${code}: ${err}`)
  return (JSON.parse(out) as { readonly active: readonly string[] }[]).map(({ active }) => active)
}

/** After a failure the directory is kept; somebody who ends the script wants nothing of it. */
function removeWhenInterrupted(directory: string): void {
  let isInterrupted = false
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
    process.prependOnceListener(signal, () => (isInterrupted = true))
  atExit(() => {
    // By a process of its own: whoever started this script may not wait until thousands of files are gone.
    if (isInterrupted) spawn('rm', ['-rf', directory], { detached: true, stdio: 'ignore' }).unref()
  })
}
