/** Tests the rolling upgrade of a Raft cluster from one release to this build, under client load. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { flagNumbers } from '../../../base/index.ts'
import { reactions } from '../../../bench/budgets/limits.ts'
import { isSince } from '../../compat/builds.ts'
import type { Builds } from '../../compat/builds.ts'
import { lastFlagOf } from '../../compat/flags.ts'
import { Cluster, expect, recordFigure, nitrostate, sleep, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { ClientGroup } from './client-group.ts'
import { Documents } from './documents.ts'
import { EtcdClients } from './etcd.ts'
import { Features } from './features.ts'
import { finishUpgrade, wayBackOptions } from './finish.ts'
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
}

const names = ['n1', 'n2', 'n3']
const newcomer = 'n4'
/** The time reserved for the final phase, in which the old release is rejected. */
const endSeconds = 20
/** A client of gRPC waits before it tries again, and npm etcd3 leaves a member alone for 5 s after three failures. */
const graceMs = 6_000

export async function upgradeRaft(report: Report, builds: Builds, options: UpgradeOptions): Promise<void> {
  const { version, released, current } = builds
  const { directory, seconds, clientsEach } = options
  const lastFlag = lastFlagOf(builds)
  // The first flag that the release lacks, as `status` names it. There may be none.
  const [newFlag] = Object.values(flagNumbers).flatMap((flag) => (flag > lastFlag ? [`flag ${flag}`] : []))
  const hasFeatures = isSince('0.2.0', builds)
  const held: Replacement = { build: current, args: wayBackOptions(builds) }
  const old: Replacement = { build: released, args: [] }
  const whole: Replacement = { build: current, args: [] }

  const args: string[] = []
  const cluster = await Cluster.make({ directory, founders: names, others: [newcomer], args })
  const rolling = new RollingUpgrade(cluster, args, released)
  const wrongs = new Violations()
  const holders = join(directory, 'holders')
  mkdirSync(holders)
  const closing: (() => Promise<void>)[] = []
  try {
    report.section(`${clientsEach} clients of each release and those of etcd, on three servers of ${version}`)
    rolling.use(old)
    await cluster.startWhole(names)
    const shared = { endpoints: cluster.endpoints(names), clients: clientsEach, holders }
    const crowds = await Promise.all([
      ClientGroup.start(released, { ...shared, own: 'old', watched: 'new' }, wrongs.add),
      ClientGroup.start(current, { ...shared, own: 'new', watched: 'old' }, wrongs.add),
    ])
    closing.push(...crowds.map((crowd) => () => crowd.close()))
    const etcd = names.map((name) => {
      const wasAway = (fromMs: number, toMs: number): boolean => rolling.wasAway(name, fromMs, toMs, graceMs)
      // Only a server of 0.1.0 may cancel a watch when it stops.
      const wasOld = (): boolean => version === '0.1.0' && rolling.wasOld(name)
      return new EtcdClients({ name, address: cluster.at(name).address, holders, wrong: wrongs.add, wasAway, wasOld })
    })
    closing.push(...etcd.map((clients) => () => clients.close()))
    await report.check('all connect and watch', async () => {
      await Promise.all([...crowds.map((crowd) => crowd.next('open')), ...etcd.map((clients) => clients.start())])
    })
    for (const crowd of crowds) crowd.order({ kind: 'write' })
    const hashes = new HashMonitor(cluster, names)
    const documents = new Documents(cluster, names, directory)
    closing.push(() => documents.close())
    const features = hasFeatures ? new Features(cluster, join(directory, 'features')) : undefined
    if (features === undefined) {
      await report.check('documents are refused by the old release, and the error says why', () => documents.refused())
    } else {
      closing.push(() => features.close())
      await report.check('the old release takes a document, a stream, a draw and a module', () => features.begin('n1'))
    }
    const startMs = performance.now()

    const thisBuild = `this build with ${held.args.join(' ') || 'no option'}`
    const rounds: (readonly [string, Replacement])[] = [
      [thisBuild, held],
      ['the old release again', old],
      [`${thisBuild} once more`, held],
    ]
    if (held.args.length > 0) rounds.push(['this build without that option', whole])
    const slotMs = (Math.max(0, seconds - endSeconds) * 1000) / (rounds.length * names.length)
    for (const [what, by] of rounds) {
      report.section(`members are replaced by ${what}`)
      for (const name of names) {
        await report.check(`${name} is ready again`, async () => {
          const tookMs = await rolling.replace(name, by)
          await cluster.whole(names)
          return recordFigure(reactions.replacement, tookMs)
        })
        if (features !== undefined) {
          await report.check(`${name} goes on with the document, stream, draws and module`, () => features.use(name))
        }
        await sleep(Math.max(0, startMs + rolling.tookMs.length * slotMs - performance.now()))
      }
      if (by === held && newFlag !== undefined) {
        await report.check(`${newFlag} is held back`, async () => {
          const active = await activeOn(cluster)
          expect(!active.flat().includes(newFlag), `in force is ${JSON.stringify(active)}`)
        })
        if (!hasFeatures) await report.check('so are documents, and the error says why', () => documents.refused())
      }
    }
    await finishUpgrade(report, builds, cluster, names)
    if (newFlag !== undefined) {
      await report.check(`${newFlag} comes into force on all members`, async () => {
        await until('it is active', async () => (await activeOn(cluster)).every((active) => active.includes(newFlag)))
      })
      if (!hasFeatures) {
        await report.check('documents come into use, also on a device that was refused before', () => documents.used())
      }
      await refusal(report, { cluster, rolling, names, newcomer, directory, old, current: whole, flag: newFlag })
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
    await upgradedSettings(report, builds, cluster, names)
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
