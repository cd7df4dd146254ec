/**
 * Tests the side effects of many stream events: on a node's memory, and on the history from which key watches resume.
 */
import { memory } from '../../../bench/budgets/limits.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import { expect, recordFigure } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { withFixture } from '../service/fixture.ts'
import type { AppFixture } from '../service/fixture.ts'

const inFlightMax = 2_000

export async function volume(report: Report, cluster: Cluster, directory: string, isShort: boolean): Promise<void> {
  // Even with `--short`, there are more events than revisions in the watch history.
  const [each, away] = isShort ? [2_000, 120_000] : [100_000, 1_000_000]
  report.section('many events')
  await withFixture(cluster, directory, 'volume', async (fixture) => {
    await report.check(`a node keeps 100 streams of ${each} events of 100 bytes`, () => measureMemory(fixture, each))
  })
  await report.check(`a watch that was away for ${away} events resumes`, () => resumes(cluster, away))
}

async function measureMemory(fixture: AppFixture, each: number): Promise<string> {
  const keeper = fixture.startAlone('keeper', { args: [String(each)] })
  await keeper.ends(900_000)
  const { kept, held, resident } = JSON.parse(keeper.out) as Record<'kept' | 'held' | 'resident', number>
  const found = `heap and buffers ${(held / 1e6).toFixed(1)} MB; resident after the load ${(resident / 1e6).toFixed(0)} MB`
  expect(kept === 100 * each, `the streams have ${kept} events`)
  recordFigure(memory.streams, held / 1e6, found)
  return found
}

async function resumes(cluster: Cluster, events: number): Promise<string> {
  const client = await cluster.client()
  const { revision } = await client.store.put('watched', 'before')
  await client.store.put('watched', 'meanwhile')
  const app = createApp({ cluster: client, timeoutMs: 60_000 })
  const stream = app.stream('many')
  const value = new Uint8Array(100)
  let left = events
  const append = async (): Promise<void> => {
    while (left-- > 0) await stream.append(value)
  }
  await Promise.all(Array.from({ length: inFlightMax }, append))
  const { last } = await stream.status()
  await app.close()
  await client.store.put('watched', 'after')
  const seen = []
  for await (const batch of client.store.watch({ key: 'watched', fromRevision: revision + 1 })) {
    if (seen.push(...batch.events.map(({ entry }) => entry?.text())) === 2) break
  }
  expect(last === events, `the stream has ${last} events`)
  expect(seen.join() === 'meanwhile,after', `the watch has seen ${seen.join()}`)
  return `it has seen ${seen.join(' and ')}`
}
