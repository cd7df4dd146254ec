/** Scheduled runs that take too long. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { connect } from '../../src/client/index.ts'
import { JobDeadlines } from '../../src/sync/job-deadlines.ts'
import { whenAborted } from '../../src/waiting/index.ts'
import { World } from '../node/world.ts'

let world
let node
let warn
beforeEach(async () => {
  world = new World()
  node = (await world.form('a'))[0]
  warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined)
})
afterEach(async () => {
  vi.restoreAllMocks()
  await node.close()
  world.stop()
})

const often = { name: 'import', everyMs: 1000 }
const hang = (): unknown => new Promise(() => {})
const warnings = () => warn.mock.calls.map(([message]) => message)
const status = async () => (await node.sync.jobs())[0]

async function firstRun(options, handler, sync = node.sync) {
  const runs = vi.fn(handler)
  const job = sync.once({ ...often, ...options }, runs)
  await world.until(() => runs.mock.calls.length > 0)
  return { job, runs, run: runs.mock.calls[0][0] }
}

test('a run that hangs gives one process warning, and timeoutMs does not abort it', async () => {
  const { run } = await firstRun({ timeoutMs: 3000, onError() {} }, hang)
  await world.pass(10_000)
  expect(warnings()).toEqual([])
  await world.pass(40_000)
  expect(warnings()).toEqual([expect.stringMatching(/job import is overdue.*runTimeoutMs/)])
  expect(run.signal.aborted).toBe(false)
})

test('a job whose runs are all long stops warning, until one of them hangs', async () => {
  const { runs } = await firstRun({}, () => world.pass(15_000))
  await world.pass(60_000)
  expect(warnings()).toHaveLength(1)
  runs.mockImplementation(hang)
  await world.pass(40_000)
  expect(warnings()).toHaveLength(2)
})

test('a run that computes beyond its limit fails with Timeout, although no timer could fire', async () => {
  let nowMs = 0
  const { signal } = new AbortController()
  const ports = { clock: { monotonicMs: () => nowMs }, scheduler: world.time }
  const deadlines = new JobDeadlines({ ...ports, name: 'sums', runTimeoutMs: 20, stopping: signal, awaited: signal })
  await expect(deadlines.run(signal, 1000, async () => (nowMs += 21))).rejects.toMatchObject({ code: 'Timeout' })
})

test.for([
  ['throws the reason', (signal) => signal.throwIfAborted(), undefined],
  ['throws another error', () => Promise.reject(new Error('closed')), new Error('closed')],
  ['returns', () => {}, undefined],
])('a run that %s at its limit fails with Timeout, and the job continues', async ([, end, cause]) => {
  const errors = []
  const options = { runTimeoutMs: 2200, onError: (error) => errors.push([error.code, error.cause]) }
  const { runs } = await firstRun(options, ({ signal }) => whenAborted(signal).then(() => end(signal)))
  runs.mockImplementation(() => {})
  await world.pass(2500)
  const error = expect.stringContaining('runTimeoutMs')
  expect(await status()).toMatchObject({ failures: 1, lastRun: { outcome: 'failed', error } })
  await world.pass(15_000)
  expect(await status()).toMatchObject({ failures: 0, lastRun: { outcome: 'succeeded' } })
  expect(runs.mock.calls.filter(([{ signal }]) => signal.aborted)).toHaveLength(1)
  expect(errors).toEqual([['Timeout', cause]])
  expect(warnings()).toEqual([])
})

test('stop returns when the limit has ended the run', async () => {
  const { job, run } = await firstRun({ runTimeoutMs: 3000, onError() {} }, ({ signal }) => whenAborted(signal))
  await job.stop()
  expect(run.signal.reason.code).toBe('Timeout')
})

test('a run that ignores its signal is abandoned after ten seconds, and then cannot write past its guard', async () => {
  const onError = vi.fn()
  let fail
  const { runs, run } = await firstRun({ runTimeoutMs: 500, onError }, () => new Promise((_, no) => (fail = no)))
  runs.mockImplementation(hang)
  const passes = async (one) => (await node.store.txn().if(one.guard()).commit()).succeeded
  await world.pass(10_000)
  expect([runs.mock.calls.length, await passes(run)]).toEqual([1, true])

  await world.until(() => runs.mock.calls.length > 1)
  const [next] = runs.mock.calls[1]
  expect([await passes(run), await passes(next)]).toEqual([false, true])
  expect(() => run.throwIfLost()).toThrow(expect.objectContaining({ code: 'NotHeld' }))
  expect(next.token).toBeGreaterThan(run.token)
  expect(next.scheduledMs - run.scheduledMs).toBe(11_000)
  fail(new Error('too late'))
  expect(await status()).toMatchObject({ failures: 1 })
  expect(onError.mock.calls).toMatchObject([[{ code: 'Timeout', message: expect.stringContaining('abandoned') }]])
  expect(warnings()).toEqual([])
})

test('stop returns when a run is abandoned, and another instance takes over', async () => {
  const { job } = await firstRun({ runTimeoutMs: 500, onError() {} }, hang)
  const other = vi.fn()
  node.sync.once(often, other)
  await job.stop()
  expect(await status()).toMatchObject({ lastRun: { outcome: 'failed', error: expect.stringContaining('abandoned') } })
  await world.until(() => other.mock.calls.length > 0)
})

test.for([undefined, 60_000])('with the limit %s, a run that outlasts its lock is abandoned', async (runTimeoutMs) => {
  const { run, runs } = await firstRun({ runTimeoutMs, onError() {} }, hang)
  runs.mockImplementation(() => {})
  await node.leases.revoke((await status()).runner.lease)
  await world.until(() => runs.mock.calls.length > 1)
  expect(run.signal.reason.code).toBe('LockLost')
})

test('stop returns after a close too, although the run hangs', async () => {
  const client = await world.connect('a')
  const onError = vi.fn()
  const { job } = await firstRun({ onError }, hang, client.sync)
  await client.close()
  await job.stop()
  expect(onError).toHaveBeenCalledWith(expect.objectContaining({ code: 'Timeout' }))
})

test.for([undefined, 500, 60_000])(
  'with the limit %s, a run that hangs leaves no timer after a close',
  async (runTimeoutMs) => {
    const { scheduler } = world.clientPorts
    const fired = vi.fn((run) => run())
    const after = (ms, run) => scheduler.after(ms, () => fired(run))
    const ports = { ...world.clientPorts, scheduler: { after, endOfTurn: (run) => scheduler.endOfTurn(run) } }
    const client = await connect({ endpoints: ['a:1'], ports })
    await firstRun({ runTimeoutMs }, hang, client.sync)
    await world.pass(1000)
    await client.close()
    fired.mockClear()
    await world.pass(70_000)
    expect(fired).not.toHaveBeenCalled()
  },
)

test('the deadlines of a monthly job do not overflow a timer', async () => {
  const monthMs = 31 * 86_400_000
  const after = vi.fn(() => ({ cancel() {} }))
  const { signal } = new AbortController()
  const deadlines = new JobDeadlines({
    clock: world.time,
    scheduler: { after },
    name: 'bills',
    runTimeoutMs: monthMs,
    stopping: signal,
    awaited: signal,
  })
  await deadlines.run(signal, monthMs, async () => {
    for (const [, fire] of after.mock.calls.slice(0, 2)) fire()
  })
  const longestMs = 2 ** 31 - 1
  expect(after.mock.calls.map(([ms]) => ms)).toEqual([longestMs, longestMs, monthMs - longestMs, monthMs - longestMs])
})

test.for([0, -1, NaN, '5s'])('the limit %s is refused', (runTimeoutMs) => {
  expect(() => node.sync.once({ ...often, runTimeoutMs }, hang)).toThrow(/runTimeoutMs/)
})
