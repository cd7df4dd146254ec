/** Tests the rolling upgrade of a Raft cluster from the previous release to this build, under client load. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { flagNumbers } from '../../../base/index.ts'
import { reactions } from '../../../bench/budgets/limits.ts'
import type { Builds } from '../../compat/builds.ts'
import { lastFlagBefore, lastFlagOf } from '../../compat/flags.ts'
import { Cluster, expect, recordFigure, nitrostate, sleep, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { ClientGroup } from './client-group.ts'
import { EtcdClients } from './etcd.ts'
import { Features } from './features.ts'
import { finishUpgrade } from './finish.ts'
import { expectFlags } from './flags.ts'
import { HashMonitor } from './hashes.ts'
import { refusal } from './refusal.ts'
import { RollingUpgrade } from './rolling.ts'
import type { Replacement } from './rolling.ts'
import { upgradedSettings } from './settings.ts'
import { Violations } from './violations.ts'

interface UpgradeOptions {
  readonly directory: string
  /** How long clients work. */
  readonly seconds: number
  /** How many clients each of the two releases has. */
  readonly clientsEach: number
  /** Further arguments with which the release founds the cluster. */
  readonly foundingArgs: readonly string[]
}

const names = ['n1', 'n2', 'n3']
const newcomer = 'n4'
/** The time reserved for the final phase, in which the old release is rejected. */
const endSeconds = 20
/** A client of gRPC waits before it tries again, and npm etcd3 leaves a member alone for 5 s after three failures. */
const graceMs = 6_000

export async function upgradeRaft(report: Report, builds: Builds, options: UpgradeOptions): Promise<void> {
  const { version, released, current } = builds
  const { directory, seconds, clientsEach, foundingArgs } = options
  const lastFlag = lastFlagOf(builds)
  // The first flag that the release lacks, as `status` names it. There may be none.
  const [newFlag] = Object.values(flagNumbers).flatMap((flag) => (flag > lastFlag ? [`flag ${flag}`] : []))
  const old: Replacement = { build: released, args: [] }
  const upgraded: Replacement = { build: current, args: [] }

  const args: string[] = []
  const cluster = await Cluster.make({ directory, founders: names, others: [newcomer], args })
  const rolling = new RollingUpgrade(cluster, args)
  const wrongs = new Violations()
  const holders = join(directory, 'holders')
  mkdirSync(holders)
  const closing: (() => Promise<void>)[] = []
  try {
    report.section(`${clientsEach} clients of each release and those of etcd, on three servers of ${version}`)
    await rolling.found(old, foundingArgs)
    await cluster.whole(names)
    const shared = { endpoints: cluster.endpoints(names), clients: clientsEach, holders }
    const crowds = await Promise.all([
      ClientGroup.start(released, { ...shared, own: 'old', watched: 'new' }, wrongs.add),
      ClientGroup.start(current, { ...shared, own: 'new', watched: 'old', readsLeased: true }, wrongs.add),
    ])
    closing.push(...crowds.map((crowd) => () => crowd.close()))
    const etcd = names.map((name) => {
      const wasAway = (fromMs: number, toMs: number): boolean => rolling.wasAway(name, fromMs, toMs, graceMs)
      return new EtcdClients({ name, address: cluster.at(name).address, holders, wrong: wrongs.add, wasAway })
    })
    closing.push(...etcd.map((clients) => () => clients.close()))
    await report.check('all connect and watch', async () => {
      await Promise.all([...crowds.map((crowd) => crowd.next('open')), ...etcd.map((clients) => clients.start())])
    })
    for (const crowd of crowds) crowd.order({ kind: 'write' })
    const hashes = new HashMonitor(cluster, names)
    const features = new Features(cluster, join(directory, 'features'))
    closing.push(() => features.close())
    await report.check('the old release takes a document, a stream, a draw and a module', () => features.begin('n1'))
    if (foundingArgs.length > 0) await expectFlags(report, cluster, lastFlagBefore(builds), 'raft')
    const startMs = performance.now()

    const rounds: (readonly [string, Replacement])[] = [
      ['this build', upgraded],
      ['the old release again', old],
      ['this build once more', upgraded],
    ]
    const slotMs = (Math.max(0, seconds - endSeconds) * 1000) / (rounds.length * names.length)
    for (const [what, by] of rounds) {
      report.section(`members are replaced by ${what}`)
      for (const name of names) {
        await report.check(`${name} is ready again`, async () => {
          const tookMs = await rolling.replace(name, by)
          await cluster.whole(names)
          return recordFigure(reactions.replacement, tookMs)
        })
        await report.check(`${name} goes on with the document, stream, draws and module`, () => features.use(name))
        await sleep(Math.max(0, startMs + rolling.tookMs.length * slotMs - performance.now()))
      }
      await expectFlags(report, cluster, lastFlag, 'raft')
    }
    await finishUpgrade(report, builds, cluster, names)
    if (newFlag !== undefined) {
      await report.check(`${newFlag} comes into force on all members`, async () => {
        await until('it is active', async () => (await activeOn(cluster)).every((active) => active.includes(newFlag)))
      })
      await report.check('followers then hold read leases', async () => {
        const { admin } = await cluster.client()
        await until('the leader lists two', async () => ((await admin.status()).readLeases?.holders.length ?? 0) > 1)
      })
      await refusal(report, { cluster, rolling, names, newcomer, directory, old, current: upgraded, flag: newFlag })
    }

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
      for (const [at, { written, refused, grants }] of etcd.entries()) {
        report.note(`etcd's at ${names[at]}: ${written} writes, ${grants} locks, ${refused} refused while it was away`)
      }
      return `after ${((performance.now() - startMs) / 1000).toFixed(0)} s`
    })
    await report.check('no request failed, but those of etcd to a member that was away', () => wrongs.check('requests'))
    await report.check('no acknowledged write is lost or undone, or missed by a leased read', () =>
      wrongs.check('writes'),
    )
    await report.check('no watch missed anything', () => wrongs.check('watches'))
    await report.check('no lock was held by two at a time, or lost', () => wrongs.check('locks'))
    await report.check('the document, stream, draws and module have all changes', () => features.use('n1'))
    await report.check('hashes agreed all the time', () => hashes.stop())
    await report.check('and at the end', () => cluster.hashesAgree(names))
    await upgradedSettings(report, cluster, names)
  } finally {
    await Promise.allSettled(closing.map((close) => close()))
    await cluster.close()
  }
}

/** The active flags of each member, as `nitrostate status` prints them. */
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
