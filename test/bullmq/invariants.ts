/** Checks that the stored keys of BullMQ's queues agree with each other. It reads the keys by itself, as a second opinion. */
import { expect } from 'vitest'
import { bullmqKeyPrefix } from '../../execution/index.ts'
import { QueueKeys, jobOf, linkKinds, states, textFields } from '../../src/bullmq/program/codec.ts'
import { lengthOfBlock } from '../../src/bullmq/program/events.ts'

/** All keys of the program, with their values. */
export type Stored = ReadonlyMap<string, string>

const quoted = /^"(?:[^"\\]|\\.)*"/s

function leadingName(text: string): string {
  return JSON.parse(quoted.exec(text)?.[0] ?? '')
}

export function expectConsistent(stored: Stored): void {
  const names = new Set([...stored.keys()].map((key) => leadingName(key.slice(bullmqKeyPrefix.length))))
  const unexplained = new Set(stored.keys())
  for (const name of names) checkQueue(stored, name, unexplained)
  expect([...unexplained], 'keys that belong to nothing').toEqual([])
}

function jobAt(stored: Stored, queue: string, id: string) {
  const row = stored.get(new QueueKeys(queue).job(id))
  return row === undefined ? undefined : jobOf(id, JSON.parse(row))
}

function checkQueue(stored: Stored, name: string, unexplained: Set<string>): void {
  const keys = new QueueKeys(name)
  const own = [...stored].filter(([key]) => key.startsWith(keys.root))
  const under = (prefix: string) => {
    const found = own.filter(([key]) => key.startsWith(prefix))
    for (const [key] of found) unexplained.delete(key)
    return found
  }
  const take = (key: string) => {
    unexplained.delete(key)
    return stored.get(key)
  }
  under(keys.clients)
  if (!stored.has(keys.header)) return
  const header = JSON.parse(take(keys.header))

  for (const state of states) {
    const entries = under(keys.index(state))
    expect(entries.length, `the count of ${state}`).toBe(header.counts[state] ?? 0)
    for (const [key, value] of entries) {
      const job = jobAt(stored, name, JSON.parse(value))
      expect(job && keys.index(job.state) + job.place, 'the job of an index entry').toBe(key)
      take(keys.job(job.id))
      // A job that is kept to follow this one outlives a claim that is removed by hand.
      if (job.deduplicationId !== undefined && job.finishedOn === undefined) take(keys.follower(job.deduplicationId))
      expect(job.token === undefined || state === 'active', 'only active jobs are locked').toBe(true)
      for (const field of textFields) {
        const text = typeof job[field] === 'number' ? take(keys.text(job.id, field)) : (job[field] ?? 'null')
        JSON.parse(text)
      }
      const [first, next] = job.logs ?? [0, 0]
      for (let row = first; row < next; row++) expect(take(keys.log(job.serial, row)), 'a log row').toBeDefined()
      for (const kind of job.children === undefined ? [] : linkKinds) {
        const links = under(keys.links(job.serial, kind))
        expect(links.length, `the count of ${kind} children`).toBe(job.children[kind] ?? 0)
        for (const [link] of kind === 'unprocessed' ? links : []) {
          const { queue, id } = keys.linkedChild(job.serial, link)
          expect(jobAt(stored, queue, id)?.parent, 'an unprocessed child').toMatchObject({ queue: name, id: job.id })
        }
      }
    }
  }

  const cleanups = under(keys.cleanups).map(([, value]) => JSON.parse(value))
  expect(cleanups.length, 'the count of cleanups').toBe(header.cleanups)
  for (const { type, span, of } of cleanups) {
    if (type === 'children') under(keys.rows(of.serial))
    for (const [key] of type === 'rows' ? own : []) if (key >= span.start && key < span.end) take(key)
  }

  const blocks = under(keys.events).map(([key, value]) => [
    keys.describeEventBlock(key).count,
    JSON.parse(value).length,
    value,
  ])
  expect(blocks.filter(([count, length]) => count !== length)).toEqual([])
  expect(
    blocks.reduce((sum, [count, , text]) => sum + lengthOfBlock(count, text), 0),
    'the count of events',
  ).toBe(header.events)

  const schedule = under(keys.schedule).map(([, value]) => JSON.parse(value))
  expect(schedule.length, 'the count of schedulers').toBe(header.schedulers)
  for (const [id, next] of schedule) expect(JSON.parse(take(keys.scheduler(id))).next).toBe(next)

  for (const [key, value] of own) {
    const id = key.startsWith(keys.claims) ? leadingName(key.slice(keys.claims.length)) : undefined
    if (id === undefined || key !== keys.claim(id)) continue
    const { jobId, until } = JSON.parse(value)
    take(key)
    if (until !== undefined) continue
    expect(jobAt(stored, name, jobId)?.deduplicationId, 'the holder of a claim that never expires').toBe(id)
  }

  for (const state of ['completed', 'failed'] as const) if (header.meters?.[state]) take(keys.metrics(state))

  const meta = new Map(header.meta)
  const concurrency = Number(meta.get('concurrency'))
  const isMaxed = Number.isFinite(concurrency) && (header.counts.active ?? 0) >= concurrency
  const hasReady = (header.counts.wait ?? 0) + (header.counts.prioritized ?? 0) > 0
  expect(header.availability.isReady, 'what workers were told').toBe(hasReady && !meta.has('paused') && !isMaxed)
  expect(header.availability.due > 0, 'what workers were told').toBe((header.counts.delayed ?? 0) > 0)
}
