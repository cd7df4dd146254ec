import { afterEach, expect, test } from 'vitest'
import { silentLogger, silentMetrics } from '../../base/index.ts'
import type { LogFields, NitroError } from '../../base/index.ts'
import { ProgramError, defineProgram } from '../../execution/index.ts'
import { openNode } from '../../src/node/index.ts'
import { MethodCounts } from '../../src/replica/methods/method-counts.ts'
import { MethodMonitor } from '../../src/replica/methods/method-monitor.ts'
import { Thrown } from '../../execution/user-programs/thrown.ts'
import { nodeStatus, runInHarness } from '../cli/harness.ts'
import { World } from './world.ts'

function streetOf(order: { address?: { street: string } }) {
  return order.address!.street
}

const program = defineProgram({
  name: 'shop',
  version: 3,
  methods: {
    ship: (_tx, order: { address?: { street: string } }) => streetOf(order),
    refuse() {
      throw new ProgramError('SoldOut')
    },
    fail() {
      throw new Error('a bug')
    },
  },
  queries: { find: () => streetOf({}) },
})

const closers: (() => Promise<void>)[] = []
afterEach(async () => {
  for (const close of closers.splice(0)) await close()
})

async function open({ checkPrograms = false } = {}) {
  const world = new World()
  const warnings: LogFields[] = []
  const logger = {
    ...silentLogger,
    warn: (fields: LogFields, text: string) => void warnings.push({ ...fields, text }),
    child: () => logger,
  }
  const ports = { clock: world.time, scheduler: world.time }
  const node = await openNode({ programs: [program], checkPrograms, logger, ports })
  closers.push(() => node.close().then(() => world.stop()))
  await node.ready()
  return { node, shop: node.programs.shop, warnings }
}

const errorOf = (call: Promise<unknown>) => call.catch((error: unknown) => error) as Promise<NitroError>

test('the log has the message and stack of what a method or query threw, and the caller has neither', async () => {
  const { shop, warnings } = await open()
  const error = await errorOf(shop.ship({}))
  await errorOf(shop.find())
  await errorOf(shop.refuse())
  expect(error.message).toBe("shop.ship failed with Error (see the node's log)")
  const cause = { reason: expect.stringMatching(/^TypeError: .*street/), stack: expect.stringMatching(/^at streetOf /) }
  expect(warnings).toMatchObject([
    {
      text: 'a method threw an error',
      program: 'shop',
      version: 3,
      method: 'ship',
      index: expect.any(Number),
      ...cause,
    },
    { text: 'a query threw an error', method: 'find', ...cause },
  ])
  expect(warnings[0]!['stack']).not.toContain('user-programs')
})

test('in test mode the caller gets the message and stack, beside unchanged details', async () => {
  const { shop } = await open({ checkPrograms: true })
  const error = await errorOf(shop.ship({}))
  expect(error.message).toMatch(/TypeError: .*street.* at streetOf .*method-debugging/)
  expect(error.details).toEqual({ program: 'shop', method: 'ship', code: 'Error', details: null })
  expect((await errorOf(shop.find())).message).toMatch(/at streetOf/)
  expect((await errorOf(shop.fail())).message).toMatch(/Error: a bug/)
})

test('the status counts the calls and failures of each method and query', async () => {
  const { node, shop } = await open()
  expect((await node.admin.status()).methods).toBeUndefined()
  await Promise.allSettled([shop.ship({}), shop.ship({ address: { street: 'High' } }), shop.refuse(), shop.find()])
  const { methods = [] } = await node.admin.status()
  expect(methods.map(({ method, calls, failures }) => `${method} ${calls} ${failures}`).sort()).toEqual([
    'find 1 1',
    'refuse 1 1',
    'ship 2 1',
  ])
})

test('whatever is thrown is described, without an error', () => {
  const { proxy, revoke } = Proxy.revocable({}, {})
  revoke()
  const circle = new Error('round')
  circle.cause = circle
  expect([undefined, 'text', { code: 5 }, proxy].map((value) => new Thrown(value).message)).toEqual([
    'undefined',
    'text',
    '{"code":5}',
    'a value that cannot be shown as text',
  ])
  expect([undefined, 'text', proxy].flatMap((value) => new Thrown(value).frames)).toEqual([])
  expect(new Thrown(circle).message.split(', caused by ')).toHaveLength(4)
  expect(new Thrown(new Error('x'.repeat(1 << 20))).message.length).toBeLessThan(1100)
})

test('a method that always throws is timed, and neither floods the log nor hides the errors of others', () => {
  let nowMs = 0
  const logged: unknown[] = []
  const counts = new MethodCounts()
  const monitor = new MethodMonitor(
    {
      clock: { monotonicMs: () => nowMs, wallMs: () => 0 },
      logger: { ...silentLogger, warn: (fields) => void logged.push(fields['method']) },
    },
    counts,
  )
  const fail = (method: string, ms: number) => {
    monitor.began()
    nowMs += ms
    monitor.ended({ program: 'p', version: 1, method }, { result: Uint8Array.of(3), thrown: new Thrown('bug') })
  }
  for (let call = 0; call < 100; call++) fail('often', 2)
  fail('once', 1)
  fail('often', 10_000)
  expect(logged).toEqual([...Array.from({ length: 10 }, () => 'often'), 'once', 'often'])
  expect(counts.list()[0]).toMatchObject({ method: 'often', calls: 101, timeMs: 10_200, longestMs: 10_000 })
})

test('the metrics get each call once, under a bounded number of labels', () => {
  const counts = new MethodCounts()
  const calls = new Map<string | undefined, number>()
  const report = () =>
    counts.report({
      ...silentMetrics,
      add(name, amount, { method } = {}) {
        if (name === 'nitrostate_program_method_calls_total') calls.set(method, (calls.get(method) ?? 0) + amount!)
      },
    })
  for (let at = 0; at < 600; at++) counts.add('p', `m${at}`, 1, false)
  report()
  counts.add('p', 'm0', 1, false)
  report()
  report()
  expect([calls.size, calls.get('m0'), calls.get('m1'), calls.get('(others)')]).toEqual([513, 2, 1, 88])
})

test('status --methods has a row for each member and method', async () => {
  const methods = [{ program: 'shop', method: 'ship', calls: 4, failures: 1, timeMs: 2, longestMs: 1.25 }]
  const statuses = [nodeStatus({ methods }), nodeStatus({ name: 'n2', methods }), nodeStatus({ name: 'old' })]
  const { out } = await runInHarness(['status', '--methods'], { admin: { status: async () => statuses.shift()! } })
  expect(out.split('\n')).toEqual([
    'NAME  PROGRAM  METHOD  CALLS  FAILURES  MEAN     LONGEST',
    'n1    shop     ship        4         1  0.500ms  1.250ms',
    'n2    shop     ship        4         1  0.500ms  1.250ms',
    '',
  ])
})
