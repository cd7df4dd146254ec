/** Passes many jobs through a queue, and tests what that does to the history of other keys and to the memory of members. */
import { memory } from '../../../bench/budgets/limits.ts'
import type { Client } from '../../../src/client/index.ts'
import { expect, recordFigure, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'

const batchJobs = 1_000
const timeoutMs = 120_000

export async function history(report: Report, cluster: Cluster, _directory: string, isShort: boolean): Promise<void> {
  const jobs = isShort ? 20_000 : 1_000_000
  report.section(`${jobs} tiny jobs beside other writes`)
  await using client = await cluster.client(cluster.founders, timeoutMs)
  // The short form has too few jobs to fill the default history.
  if (isShort) await client.admin.configure({ historyRevisions: 1_000 })
  const interrupted = client.store.watch({ key: 'watched' })
  const seenRevision = await interrupted.opened
  interrupted.close()
  await client.store.put('watched', 'missed')
  await report.check('every job is done', () => passJobs(client, jobs))
  await report.check('the members report their memory', () => measureMemory(cluster))
  await report.check(`a watch that was interrupted before ${jobs} jobs resumes`, async () => {
    await using watch = client.store.watch({ key: 'watched', fromRevision: seenRevision + 1 })
    for await (const { events } of watch) {
      if (events.length === 0) continue
      expect(events[0]?.entry?.text() === 'missed', 'the watch has skipped a change')
      return `${(await client.store.put('other', 'last')).revision - seenRevision} revisions later`
    }
    throw new Error('the watch has ended')
  })
  await report.check('the members have the same state', () => cluster.hashesAgree(cluster.founders))
  if (isShort) await client.admin.configure({ historyRevisions: null })
}

/** The other writes stay in the history, and must keep no memory of the jobs around them alive. */
async function passJobs(client: Client, jobs: number): Promise<void> {
  const queue = client.queue<number>('tiny')
  let done = 0
  const worker = queue.work(() => void done++, { concurrency: 500 })
  for (let added = batchJobs; added <= jobs; added += batchJobs) {
    await queue.addMany(Array.from({ length: batchJobs }, (_, data) => ({ data })))
    await client.store.put('other', `${added}`)
    const wanted = added === jobs ? jobs : added - batchJobs / 2
    await until('the worker keeps up', () => done >= wanted, { timeoutMs, everyMs: 5 })
  }
  await worker.close()
}

async function measureMemory(cluster: Cluster): Promise<string> {
  const megabytesOf = async (endpoint: string): Promise<number> => {
    const metrics = await (await fetch(`http://${endpoint}/metrics`)).text()
    return Math.round(Number(/^nitrostate_memory_used_bytes (\S+)/m.exec(metrics)?.[1]) / 1e6)
  }
  const all = await Promise.all(cluster.endpoints(cluster.founders).map(megabytesOf))
  return `${all.join(', ')} MB; at most ${recordFigure(memory.queues, Math.max(...all))}`
}
