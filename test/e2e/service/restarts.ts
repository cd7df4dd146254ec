/** Tests calls to a service under load while its instances restart, and while one is killed. */
import { reactions, served } from '../../../bench/budgets/limits.ts'
import { expect, recordFigure, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import type { AppProcess } from './app-process.ts'
import type { Failure, LoadReport } from './apps/load.ts'
import { withFixture } from './fixture.ts'

const instances = 3
const rounds = 10
const perSecond = 2_000
/** A killed instance counts as given up when calls have gone elsewhere for this long. */
const avoidedMs = 2_000

export async function restarts(report: Report, cluster: Cluster, directory: string): Promise<void> {
  report.section(`${instances} instances under ${perSecond} calls a second`)
  await withFixture(cluster, directory, 'restarts', async (fixture) => {
    const workers = await Promise.all(Array.from({ length: instances }, () => fixture.ready('worker')))
    const load = await fixture.ready('load', { args: [String(perSecond)] })
    await report.check(`they restart one after the other, ${rounds} times, and no call fails`, async () => {
      const startMs = performance.now()
      const before = await load.ask<LoadReport>()
      for (let round = 0; round < rounds; round++) {
        for (const [at, worker] of workers.entries()) {
          await worker.stop()
          workers[at] = await fixture.ready('worker')
        }
      }
      const after = await load.ask<LoadReport>()
      expect(after.failures.length === 0, () => `${after.failures.length} calls failed: ${shown(after.failures)}`)
      const rate = ((after.answered - before.answered) / (performance.now() - startMs)) * 1000
      return `${after.answered} calls, ${recordFigure(served.duringRestarts, (100 * rate) / perSecond)} of the rate`
    })
    await report.check('after kill -9 only calls under way there fail, and none that may be repeated', () =>
      killed(load, workers),
    )
  })
}

async function killed(load: AppProcess, [victim]: readonly AppProcess[]): Promise<string> {
  expect(victim !== undefined, 'there is no instance')
  const { failures: before } = await load.ask<LoadReport>()
  await until('calls go to it', async () => (await load.ask<LoadReport>()).offeredMs[victim.pid] !== undefined)
  // Calls pile up at a paused instance, so some are certainly in flight when it is killed.
  process.kill(victim.pid, 'SIGSTOP')
  const { begun } = await load.ask<LoadReport>()
  await until('more calls have begun', async () => (await load.ask<LoadReport>()).begun > begun + 400)
  await victim.kill()
  const killedMs = Date.now()
  const { failures, offeredMs, answered } = await until('calls no longer go to it', async () => {
    const now = await load.ask<LoadReport>()
    const sinceMs = Math.max(killedMs, now.offeredMs[victim.pid] ?? 0)
    return Math.max(...Object.values(now.offeredMs)) > sinceMs + avoidedMs && now
  })
  const failed = failures.slice(before.length)
  const wrong = failed.filter(({ executed, idempotent }) => executed !== 'maybe' || idempotent)
  expect(wrong.length === 0, () => `${wrong.length} of ${failed.length} should not have failed so: ${shown(wrong)}`)
  expect(failed.length > 0, 'no call was under way there, which is too little to tell')
  const lastMs = Math.max(killedMs, offeredMs[victim.pid] ?? 0, ...failed.map(({ startMs }) => startMs))
  const noticed = recordFigure(reactions.deadInstance, lastMs - killedMs)
  return `${failed.length} of ${answered} calls failed; the last choice with it ${noticed} after its end`
}

const shown = (failures: readonly Failure[]): string => JSON.stringify(failures.slice(0, 5), undefined, 1)
