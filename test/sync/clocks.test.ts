/** Scheduled jobs while the wall clock of their runner or of the cluster is wrong. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import type { OnceJob, OnceOptions } from '../../src/api/index.ts'
import { connect } from '../../src/client/index.ts'
import type { Client } from '../../src/client/index.ts'
import type { Node } from '../../src/node/index.ts'
import { World } from '../node/world.ts'
import { members } from '../support/protocol.ts'

const dayMs = 86_400_000
const midnightMs = Date.UTC(2030, 0, 1)

let world: World
let nodes: Node[]
let client: Client
let job: OnceJob
let aheadMs: { runner: number; cluster: number }
let runs: { scheduledMs: number; lateMs: number }[]
let errors: unknown[]

const trueMs = () => midnightMs - 10_000 + world.time.monotonicMs()

beforeEach(async () => {
  world = new World()
  aheadMs = { runner: 0, cluster: 0 }
  runs = []
  errors = []
  world.time.wallMs = () => trueMs() + aheadMs.cluster
  nodes = await world.form(...members)
  const clock = { monotonicMs: () => world.time.monotonicMs(), wallMs: () => trueMs() + aheadMs.runner }
  client = await connect({ endpoints: [`${members[0]}:1`], ports: { ...world.clientPorts, clock } })
})
afterEach(async () => {
  await job.stop()
  await client.close()
  await Promise.all(nodes.map((node) => node.close({ transfer: false })))
  world.stop()
})

function start(schedule: Partial<OnceOptions> = { everyMs: 1_000 }): void {
  job = client.sync.once({ name: 'sweep', onError: (error) => errors.push(error), ...schedule }, ({ scheduledMs }) =>
    runs.push({ scheduledMs, lateMs: trueMs() - scheduledMs }),
  )
}

function expectPunctualRuns(least: number): void {
  expect(runs.length).toBeGreaterThanOrEqual(least)
  expect(runs.filter(({ lateMs }) => lateMs < 0 || lateMs > 1_000)).toEqual([])
  expect(new Set(runs.map(({ scheduledMs }) => scheduledMs)).size).toBe(runs.length)
}

test.each([dayMs, -dayMs])(
  'a job keeps its times while the clock of its runner jumps by %d ms and back',
  async (ms) => {
    start()
    for (const offsetMs of [0, ms, 0]) {
      aheadMs.runner = offsetMs
      await world.pass(4_000)
    }
    expectPunctualRuns(11)
    expect(errors).toEqual([])
  },
)

test('a runner whose clock is wrong from the start follows the time of the cluster', async () => {
  aheadMs.runner = dayMs / 2
  start({ cron: '@daily' })
  await world.pass(15_000)
  expectPunctualRuns(1)
})

test.each(['the same', 'another'])('%s runner reports a stored time in the future, and goes on', async (runner) => {
  aheadMs = { runner: dayMs, cluster: dayMs }
  start()
  await world.pass(3_500)
  if (runner === 'another') await job.stop()
  aheadMs = { runner: 0, cluster: 0 }
  runs = []
  if (runner === 'another') start()
  await world.pass(6_000)
  expectPunctualRuns(4)
  expect(errors).toMatchObject([{ code: 'Conflict', message: expect.stringContaining('in the future') }])
})

test('when all clocks jump ahead, one run stands for the times between, with a warning', async () => {
  using warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined)
  start()
  await world.pass(2_500)
  runs = []
  aheadMs = { runner: 300_000, cluster: 300_000 }
  await world.pass(2_000)
  expect(runs).toHaveLength(2)
  expect(warn.mock.calls).toEqual([[expect.stringContaining('makes one run for all'), 'NitroStateWarning']])
})

test('a cluster whose clock falls behind neither stops a job nor repeats its times', async () => {
  start()
  await world.pass(3_000)
  await job.stop()
  aheadMs.cluster = -dayMs
  start()
  await world.pass(5_000)
  expectPunctualRuns(7)
})

test('a job goes on when the time of the cluster stands still in the future', async () => {
  world.time.wallMs = () => midnightMs + dayMs
  await client.store.put('stamped', '')
  start()
  await world.pass(5_000)
  expectPunctualRuns(4)
})

test('no time is repeated when all clocks are set back by a few seconds', async () => {
  start()
  await world.pass(6_000)
  aheadMs = { runner: -5_000, cluster: -5_000 }
  await world.pass(10_000)
  const times = runs.map(({ scheduledMs }) => scheduledMs)
  expect(times.length).toBeGreaterThanOrEqual(9)
  expect(times).toEqual([...new Set(times)])
})

test.each([90_000, 9.5 * dayMs])(
  'a daily job is not repeated when all clocks are %d ms behind for a while',
  async (ms) => {
    start({ cron: '@daily' })
    await world.pass(11_000)
    aheadMs = { runner: -ms, cluster: -ms }
    await world.pass(100_000)
    aheadMs = { runner: 0, cluster: 0 }
    await world.pass(11_000)
    expect(runs).toMatchObject([{ scheduledMs: midnightMs }])
  },
)
