/** Instances of a service restart, and one dies, while others call them. */
import { reactions } from '../../../bench/budgets/limits.ts'
import { expect, sleep, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import type { AppProcess } from './app-process.ts'
import type { Failure, LoadReport } from './apps/load.ts'
import { onStage } from './stage.ts'

const instances = 3
const rounds = 10
const perSecond = 2_000
/** After this nobody may turn to an instance that was killed. */
const noticedMs = reactions.deadInstance.limit

/** Runs the part. */
export async function restarts(report: Report, cluster: Cluster, directory: string): Promise<void> {
  report.section(`${instances} instances under ${perSecond} calls a second`)
  await onStage(cluster, directory, 'restarts', async (stage) => {
    const workers = await Promise.all(Array.from({ length: instances }, () => stage.ready('worker')))
    const load = await stage.ready('load', { args: [String(perSecond)] })
    await report.check(`they restart one after the other, ${rounds} times, and no call fails`, async () => {
      const startMs = performance.now()
      const before = await load.ask<LoadReport>()
      for (let round = 0; round < rounds; round++) {
        for (const [at, worker] of workers.entries()) {
          await worker.stop()
          workers[at] = await stage.ready('worker')
        }
      }
      const after = await load.ask<LoadReport>()
      expect(after.failures.length === 0, () => `${after.failures.length} calls failed: ${shown(after.failures)}`)
      const rate = ((after.answered - before.answered) / (performance.now() - startMs)) * 1000
      expect(rate > perSecond * 0.9, `only ${rate.toFixed(0)} calls a second were answered`)
      return `${after.answered} calls`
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
  await victim.kill()
  const killedMs = Date.now()
  await sleep(2_000)
  const { failures, offeredMs, answered } = await load.ask<LoadReport>()
  const failed = failures.slice(before.length)
  const wrong = failed.filter(({ executed, idempotent, startMs }) => {
    return executed !== 'maybe' || idempotent || startMs > killedMs + noticedMs
  })
  expect(wrong.length === 0, () => `${wrong.length} of ${failed.length} should not have failed so: ${shown(wrong)}`)
  expect(failed.length > 0, 'no call was under way there, which is too little to tell')
  const lastMs = Math.max(0, (offeredMs[victim.pid] ?? 0) - killedMs)
  expect(lastMs <= noticedMs, `${lastMs} ms later calls could still go there`)
  return `${failed.length} of ${answered} calls failed; the last choice with it ${lastMs} ms after its end`
}

const shown = (failures: readonly Failure[]): string => JSON.stringify(failures.slice(0, 5), undefined, 1)
