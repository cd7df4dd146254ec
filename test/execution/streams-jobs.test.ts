/** What the machine does for job queues: delayed events, waiting keys, rewinding, and retention of idle streams. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { emptyBytes, utf8 } from '../../base/index.ts'
import { decodeStreamFacts, encodeStreamStatus, waitingIdOf } from '../../execution/index.ts'
import { put } from '../../src/store/index.ts'
import { activateCommand } from '../support/activation.ts'
import { payloadOf } from './harness.ts'
import { StreamHarness } from './streams-harness.ts'

const name = 'shop/jobs'
const dayMs = 86_400_000
const withJobs = (streamSizes = {}) => new StreamHarness({ streamSizes }, [1, 2, 3, 4, 5, 11, 13])

function pass(box: StreamHarness, ms: number): void {
  box.logTime += ms
  box.wallTime += ms
  box.apply([], box.logTime, box.wallTime)
}

function restart(box: StreamHarness): void {
  box.flush()
  box.restart()
}

test('the size limit spares a retained backlog through a restart and a rewind, but the age limit does not', async () => {
  const box = withJobs({ blockBytes: 1 })
  const { streams } = box
  await streams.set(name, { partitions: 1, retainBytes: 1 })
  await expect(streams.retainBacklog(name, 'g', true)).rejects.toMatchObject({ code: 'NotFound' })
  await streams.begin(name, 'g', 1)
  restart(box)
  expect(await streams.retainBacklog(name, 'g', true)).toBe(true)
  restart(box)
  expect(await streams.retainBacklog(name, 'g', true)).toBe(false)
  for (const value of 'abcd') await streams.append(name, [{ value }])
  expect(await box.values(name)).toHaveLength(4)
  await streams.rewind(name, 'g', 2)
  pass(box, 1_000)
  expect(await box.values(name)).toHaveLength(3)
  pass(box, 8 * dayMs)
  expect(await box.values(name)).toEqual([])
})

describe('delayed events', () => {
  test('they enter by due time and then by append, and are stored alike whenever a member flushes', async () => {
    const step = fc.oneof(
      fc.record({ delays: fc.array(fc.nat(5), { minLength: 1, maxLength: 5 }), isTime: fc.boolean() }),
      fc.constantFrom('pass', 'restart'),
    )
    const property = fc.property(fc.array(step, { maxLength: 30, size: 'max' }), async (steps) => {
      const [box, twin] = [withJobs({ blockBytes: 20 }), withJobs({ blockBytes: 20 })]
      const model: { value: string; dueMs: number }[] = []
      for (const one of steps) {
        if (one === 'restart') restart(box)
        else if (one === 'pass') for (const each of [box, twin]) pass(each, 1)
        else {
          const events = one.delays.map((delayMs) => {
            const [value, dueMs] = [String(model.length), box.wallTime + delayMs]
            model.push({ value, dueMs })
            return one.isTime && delayMs > 0 ? { value, dueAtMs: dueMs } : { value, delayMs }
          })
          expect(await box.streams.append(name, events)).toEqual(await twin.streams.append(name, events))
        }
        const due = model.filter(({ dueMs }) => dueMs <= box.wallTime).sort((a, b) => a.dueMs - b.dueMs)
        expect(await box.values(name)).toEqual(due.map(({ value }) => value))
        expect((await box.streams.status(name))?.delayed ?? 0).toBe(model.length - due.length)
      }
      for (const each of [box, twin]) each.flush()
      expect([box.hash(), box.stored(), box.machine.space.bytes]).toEqual([
        twin.hash(),
        twin.stored(),
        twin.machine.space.bytes,
      ])
    })
    await fc.assert(property, { numRuns: 40 })
  })

  test('one that waits for a month outlives the retention, and keeps its id and trace context', async () => {
    const box = withJobs({ ids: 2 })
    const job = { value: 'late', id: 'x', delayMs: 30 * dayMs, traceContext: 'trace' }
    const others = ['a', 'b', 'c'].map((id) => ({ value: id, id }))
    expect(await box.streams.append(name, [job, ...others])).toEqual([0, 1, 2, 3])
    pass(box, 30 * dayMs - 1)
    restart(box)
    expect(await box.streams.append(name, [job, { value: 'now', id: 'x' }])).toEqual([0, 0])
    expect(await box.values(name)).toEqual([])
    pass(box, 1)
    expect(await box.streams.append(name, [job])).toEqual([4])
    const { events } = await box.streams.read(name, { from: 1, traceContext: true })
    expect(events).toMatchObject([{ sequence: 4, atMs: 30 * dayMs, traceContext: 'trace' }])
  })

  test('equal delays keep their order when the clock steps back, and a corrected clock delays no later event', async () => {
    const box = withJobs()
    for (const [value, wallTime] of [
      ['wrong', 365 * dayMs],
      ['a', 9_000],
      ['b', 5_000],
    ] as const) {
      box.wallTime = wallTime
      await box.streams.append(name, [{ value, delayMs: 1_000 }])
      restart(box)
    }
    pass(box, 5_000)
    expect(await box.values(name)).toEqual(['a', 'b'])
  })

  test('many that are due at once take several entries, and the size limit spares them until they are handled', async () => {
    const box = withJobs({ blockBytes: 2, releasedBytes: 300 })
    await box.streams.set(name, { partitions: 1, retainBytes: 1 })
    await box.streams.begin(name, 'g', 1)
    await box.streams.append(
      name,
      ['a', 'b', 'c', 'd'].map((value) => ({ value, delayMs: 1 })),
    )
    pass(box, 1)
    expect([await box.values(name), box.machine.nextDeadline]).toEqual([['a', 'b'], 1])
    pass(box, 0)
    restart(box)
    await box.streams.move(name, 'g', [{ partition: 0, next: 2 }])
    pass(box, 1_000)
    expect(await box.values(name)).toEqual(['b', 'c', 'd'])
  })

  test('their number is limited, and they go with their stream', async () => {
    const box = withJobs({ delayedEvents: 2 })
    const job = { value: 'x', delayMs: 5 }
    await box.streams.append(name, [job])
    const twice = box.store.txn().then(box.streams.appended(name, [job]), box.streams.appended(name, [job]))
    await expect(twice.commit()).rejects.toMatchObject({ code: 'LimitExceeded' })
    restart(box)
    await box.streams.remove(name)
    pass(box, 5)
    restart(box)
    expect([box.stored(), box.machine.space.bytes]).toEqual([[], 0])
  })

  test('the loss of one from the disk is found at the start, and when it is due', async () => {
    const box = withJobs()
    await box.streams.append(name, [{ value: 'x', delayMs: 5 }])
    restart(box)
    box.disk.delete(box.stored()[0][0])
    expect(box.tryLoad()).toBe('StateDamaged')
    expect(() => pass(box, 5)).toThrow('is missing')
  })
})

describe('waiting keys', () => {
  const at = (key: string, next: number) => ({
    id: waitingIdOf(utf8(key), 0),
    next,
    version: 1,
    attempts: 1,
    crashes: 0,
    sinceMs: 7,
    dueMs: 8,
  })
  const waitOfA = { partition: 0, next: 5, waitingKey: at('a', 1) }

  /** Events 2 and 4 are handled, while the key of 1 and 3 waits. */
  async function scene() {
    const box = withJobs({ waitingKeys: 1, blockBytes: 2 })
    await box.streams.set(name, { partitions: 1 })
    await box.streams.append(
      name,
      ['a', 'b', 'a', 'b', 'c'].map((key) => ({ key, value: key })),
    )
    await box.streams.begin(name, 'g', 1)
    await box.streams.move(name, 'g', [waitOfA])
    restart(box)
    const commit = (move) =>
      box.store
        .txn()
        .then(put('k', 'v'), box.streams.moved(name, 'g', [{ partition: 0, ...move }]))
        .commit()
    return { box, streams: box.streams, commit }
  }

  test('a transaction for a waiting key commits once, and a late move does not begin its wait again', async () => {
    const { streams, commit } = await scene()
    expect(await streams.waitingKeys(name, 'g', 0)).toEqual({ limit: 1, next: 5, attempts: 0, keys: [at('a', 1)] })
    await expect(commit({ next: 6, waitingKey: at('c', 5) })).rejects.toMatchObject({ code: 'LimitExceeded' })
    for (const next of [2, 5]) {
      await commit({ next: 5, waitingKey: at('a', next) })
      await expect(commit({ next: 5, waitingKey: at('a', next) })).rejects.toMatchObject({ code: 'NotHeld' })
      expect(await streams.move(name, 'g', [waitOfA])).toBe(false)
      expect((await streams.status(name))?.groups[0].places[0].next).toBe(next)
    }
  })

  test('a consumer that knows only offsets is led to each unhandled event, and repeats no effect', async () => {
    const { box, streams, commit } = await scene()
    const args = encodeStreamStatus(utf8(name), utf8('g'), emptyBytes)
    const offset = () =>
      decodeStreamFacts(payloadOf(box.machine.query('nitro streams', 'status', args)))?.found[0].places[0].next
    for (const sequence of [1, 3]) {
      expect(offset()).toBe(sequence)
      await commit({ next: sequence + 1 })
      await expect(commit({ next: sequence + 2 })).rejects.toMatchObject({ code: 'NotHeld' })
      expect(await streams.bury(name, 'g', (await box.all(name))[sequence], { attempts: 1, reason: '' })).toBe(false)
    }
    expect(offset()).toBe(5)
    await commit({ next: 6 })
    expect((await streams.waitingKeys(name, 'g', 0))?.keys).toEqual([])
  })

  test('the size limit spares their events until a rewind ends the wait', async () => {
    const { box, streams } = await scene()
    await streams.set(name, { retainBytes: 1 })
    expect(await box.values(name)).toHaveLength(5)
    const { revision } = await box.store.put('k', 'v')
    expect(await streams.rewind(name, 'g', 'end')).toBe(6)
    pass(box, 1_000)
    restart(box)
    expect(await streams.status(name)).toMatchObject({ first: 5, groups: [{ rewoundAt: revision }] })
    expect(await streams.rewind(name, 'g', 1)).toBe(5)
  })

  test('they go with their stream', async () => {
    const { box, streams } = await scene()
    await streams.remove(name)
    box.flush()
    expect([box.stored(), box.machine.space.bytes]).toEqual([[], 0])
  })
})

test('an idle stream asks for one entry to drop its events, but not before flag 13', async () => {
  const [box, older] = [withJobs(), new StreamHarness()]
  for (const each of [box, older]) await each.streams.append(name, [{ value: 'x' }])
  expect([box.machine.nextDeadline, older.machine.nextDeadline]).toEqual([7 * dayMs + 1_000, undefined])
  for (const each of [box, older]) pass(each, 7 * dayMs + 1_000)
  expect([await box.values(name), await older.values(name)]).toEqual([[], ['x']])
  expect(box.machine.nextDeadline).toBeUndefined()
})

test('an upgrade drops no events of an idle stream, until that stream is written again', async () => {
  const box = new StreamHarness()
  await box.streams.append(name, [{ value: 'old' }])
  box.run(activateCommand({ programs: [], flags: [1, 2, 3, 4, 5, 11, 13] }))
  restart(box)
  pass(box, 30 * dayMs)
  expect([await box.values(name), box.machine.nextDeadline]).toEqual([['old'], undefined])
  await box.streams.append(name, [{ value: 'new' }])
  restart(box)
  pass(box, 8 * dayMs)
  expect(await box.values(name)).toEqual([])
})
