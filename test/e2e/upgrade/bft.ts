/**
 * Tests the rolling upgrade of a BFT cluster under load. While one of its four members is down, a quorum needs votes
 * from both versions. The upgraded cluster is then switched to TLS.
 */
import { join } from 'node:path'
import type { Builds } from '../../compat/builds.ts'
import { lastFlagBefore, lastFlagOf } from '../../compat/flags.ts'
import { Cluster, Load, ExpectedState, expect, writeCounterProgram } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { switchToTls } from './bft-tls.ts'
import { finishUpgrade } from './finish.ts'
import { expectFlags } from './flags.ts'
import { RollingUpgrade } from './rolling.ts'
import type { Replacement } from './rolling.ts'
import { upgradedSettings } from './settings.ts'

const names = ['n1', 'n2', 'n3', 'n4']
const writes = 20
const timeoutMs = 60_000

export async function upgradeBft(
  report: Report,
  builds: Builds,
  directory: string,
  foundingArgs: readonly string[],
): Promise<void> {
  const args: string[] = []
  const cluster = await Cluster.make({ directory, founders: names, args })
  const bft = ['--consensus', 'bft', '--programs', writeCounterProgram(join(directory, 'counter.mjs'))]
  const old: Replacement = { build: builds.released, args: bft }
  const upgraded: Replacement = { build: builds.current, args: bft }
  const rounds: readonly (readonly [string, Replacement])[] = [
    ['this build', upgraded],
    ['the old release again', old],
    ['this build once more', upgraded],
  ]
  const rolling = new RollingUpgrade(cluster, args)
  const promises = new ExpectedState()
  let running: Load | undefined
  try {
    report.section(`a BFT cluster of ${builds.version}`)
    await rolling.found(old, foundingArgs)
    const load = new Load([await cluster.client(), await cluster.client()], promises)
    running = load
    load.start(20)
    // The counter program comes into force only while all members are up.
    await load.progress(writes, timeoutMs)
    if (foundingArgs.length > 0) await expectFlags(report, cluster, lastFlagBefore(builds), 'bft')
    for (const [what, by] of rounds) {
      await report.check(`members are replaced by ${what}, and writes go on while each is away`, async () => {
        for (const name of names) {
          await cluster.server(name).stop()
          await load.progress(writes, timeoutMs)
          await rolling.replace(name, by)
        }
        for (const name of names) {
          const { evidence } = await (await cluster.only(name)).admin.status()
          expect(evidence?.length === 0, `${name} takes a member for a liar: ${JSON.stringify(evidence)}`)
        }
      })
      await expectFlags(report, cluster, lastFlagOf(builds), 'bft')
    }
    await finishUpgrade(report, builds, cluster, names)
    await report.check('every member has each acknowledged write once, and the same state', async () => {
      await load.stop()
      for (const name of names) promises.verify(name, await cluster.contents(name, 'linearizable'))
      return `${load.acknowledged} writes, ${await cluster.hashesAgree(names)}`
    })
    await report.check('no request has failed', () => expect(load.failures.length === 0, load.failures.join('\n')))
    await upgradedSettings(report, cluster, names)
    const useTls = (mode: string): void => rolling.use({ build: builds.current, args: [...bft, '--tls', mode] })
    await switchToTls(report, cluster, promises, useTls)
  } finally {
    await Promise.all([running?.stop(), cluster.close()])
  }
}
