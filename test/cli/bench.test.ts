import { createHistogram } from 'node:perf_hooks'
import * as fc from 'fast-check'
import { expect, test, vi } from 'vitest'
import { NitroError, text, utf8 } from '../../base/index.ts'
import { FakeStore } from './fake-store.ts'
import { runInHarness } from './harness.ts'
import { benchReport } from '../../src/cli/bench/report.ts'
import { keySource, numberedKey, recordLatency, startLoad } from '../../src/cli/index.ts'

function latenciesOf(samplesMs: number[]) {
  const latency = createHistogram()
  for (const ms of samplesMs) recordLatency(latency, ms)
  return benchReport('put', 1, 1, { latency, elapsedMs: 1, errors: new Map() }).latencyMs
}

test('the reported latencies are those of the samples, within a microsecond and one part in 500', async () => {
  const sample = fc.oneof(fc.nat(300), fc.nat(100_000), fc.nat()).map((tenthsOfUs) => tenthsOfUs / 10_000)
  await fc.assert(
    fc.property(fc.array(sample, { minLength: 100, maxLength: 100 }), (samples) => {
      const sorted = samples.toSorted((a, b) => a - b)
      const mean = samples.reduce((sum, one) => sum + one) / 100
      const reported = latenciesOf(samples)
      for (const [name, exact] of Object.entries({ mean, p50: sorted[49]!, p99: sorted[98]!, max: sorted[99]! })) {
        expect(Math.abs(reported[name]! - exact)).toBeLessThanOrEqual(0.0011 + exact / 500)
      }
    }),
  )
})

test('a run without answers reports latencies of zero', () => {
  expect(new Set(Object.values(latenciesOf([])))).toEqual(new Set([0]))
})

test('keys have the asked size and are all different', () => {
  const keys = Array.from({ length: 1000 }, (_, at) => Buffer.from(numberedKey(at, 4)).toString())
  expect(new Set(keys).size).toBe(1000)
  expect(keys[7]).toBe('0007')
  const sequential = keySource(
    { prefix: utf8('p/'), keySize: 2, keySpace: 3, sequential: true },
    { u32: () => 0, bytes: () => new Uint8Array() },
  )
  expect([0, 1, 2, 3].map((at) => Buffer.from(sequential(at)).toString())).toEqual(['p/00', 'p/01', 'p/02', 'p/00'])
})

function ticking(): { monotonicMs(): number; wallMs(): number } {
  let now = 0
  return { monotonicMs: () => now++, wallMs: () => 0 }
}

test('a load sends exactly its total, with no more requests outstanding than clients', async () => {
  let outstanding = 0
  let most = 0
  const sequences: number[] = []
  const load = startLoad({
    clients: 7,
    total: 100,
    durationMs: undefined,
    clock: ticking(),
    async send(sequence) {
      sequences.push(sequence)
      most = Math.max(most, ++outstanding)
      await Promise.resolve()
      outstanding--
    },
  })
  const { latency } = await load.result
  expect([latency.count, load.done(), most]).toEqual([100, 100, 7])
  expect(sequences.toSorted((a, b) => a - b)).toEqual(Array.from({ length: 100 }, (_, at) => at))
})

test('a load counts errors that may pass and leaves them out of the latencies', async () => {
  const load = startLoad({
    clients: 2,
    total: 10,
    durationMs: undefined,
    clock: ticking(),
    async send(sequence) {
      if (sequence % 5 === 0) throw new NitroError('Overloaded', 'full')
    },
  })
  const { latency, errors } = await load.result
  expect(latency.count).toBe(8)
  expect([...errors]).toEqual([['Overloaded', 2]])
})

test('a load ends at the first error that would only repeat itself', async () => {
  let sent = 0
  const load = startLoad({
    clients: 3,
    total: 1000,
    durationMs: undefined,
    clock: ticking(),
    async send() {
      sent++
      throw new NitroError('ValueTooLarge', 'too large')
    },
  })
  await expect(load.result).rejects.toMatchObject({ code: 'ValueTooLarge' })
  expect(sent).toBe(3)
})

test('a load ends when its time is over', async () => {
  const load = startLoad({ clients: 1, total: undefined, durationMs: 50, clock: ticking(), send: async () => {} })
  expect((await load.result).latency.count).toBe(49)
})

test('bench put writes its keys and reports as JSON', async () => {
  const store = new FakeStore()
  const deleteRange = vi.spyOn(store, 'deleteRange')
  const args = [
    'bench',
    'put',
    '--clients',
    '4',
    '--conns',
    '2',
    '--total',
    '50',
    '--key-space',
    '20',
    '--sequential',
    '-o',
    'json',
  ]
  const { code, out, connections, closed } = await runInHarness(args, { store })
  expect(code).toBe(0)
  expect(JSON.parse(out)).toMatchObject({ subject: 'put', clients: 4, connections: 2, requests: 50, errors: {} })
  expect([connections.length, closed]).toEqual([2, 2])
  expect(await deleteRange.mock.results[0].value).toMatchObject({ deleted: 20 })
})

test('bench get writes every key once and then reads', async () => {
  const store = new FakeStore()
  const get = vi.spyOn(store, 'get')
  const args = ['bench', 'get', '--total', '30', '--key-space', '25', '--value-size', '3', '--consistency', 'committed']
  const { out } = await runInHarness(args, { store })
  expect(out).toContain('get committed: 100 clients over 4 connections')
  expect(out).toContain('p99.9')
  expect(get.mock.settledResults.map(({ value }) => value.value.length)).toEqual(Array(30).fill(3))
})

const small = ['--total', '200', '--key-space', '200', '--sequential', '--clients', '4']

test.each([
  ['put', 'ends'],
  ['get', 'ends'],
  ['put', 'is interrupted'],
  ['get', 'is interrupted'],
  ['put', 'fails'],
])('bench %s leaves all keys as they were if it %s', async (command, end) => {
  const store = new FakeStore()
  for (const key of ['00000007', 'bench/00000007']) await store.put(key, 'mine')
  const before = (await store.range()).entries
  const put = store.put.bind(store)
  let interrupt
  let count = 0
  const puts = vi.spyOn(store, 'put').mockImplementation(async (key, value) => {
    if (++count === 20 && end === 'is interrupted') interrupt()
    if (count === 20 && end === 'fails') throw new NitroError('ValueTooLarge', 'too large')
    // Other writes are still under way when one fails.
    await new Promise(setImmediate)
    return put(key, value)
  })
  const onInterrupt = (send) => (interrupt = send)
  const { code } = await runInHarness(['bench', command, ...small], { store, onInterrupt })
  await Promise.allSettled(puts.mock.results.map(({ value }) => value))
  expect([code === 0, count === 200]).toEqual([end !== 'fails', end === 'ends'])
  expect((await store.range()).entries).toEqual(before)
})

test('bench names the keys that it could not delete', async () => {
  const store = new FakeStore()
  vi.spyOn(store, 'deleteRange').mockRejectedValue(new NitroError('Unavailable', 'no leader'))
  const { err } = await runInHarness(['bench', 'put', ...small], { store })
  const [, prefix] = /del --prefix (bench\/\w{12}\/)"/.exec(err)
  expect(text((await store.range()).entries[0].key)).toBe(`${prefix}00000000`)
})
