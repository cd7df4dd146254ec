/** Calls every public function that takes options as a caller without types might. The compiler supplies the functions and options. */
import { expect, test } from 'vitest'
import { StreamFixture } from '../service/streams/fixture.ts'
import { engineCalls, hostCalls, libraryCalls, serviceCalls } from './calls.ts'
import type { Calls } from './calls.ts'
import { functionsWithOptions } from './surface.ts'

const exempt = [
  // A refusal would hide the error that is being made.
  ['NitroError', 'ServiceError'],
  // Its refusals are replicated, so it has rules of its own: see test/execution/program-options.test.ts.
  ['Transaction.put'],
  // These pass their options to createApp when the simulated process starts.
  ['AppProcess', 'Cluster.app'],
  // Users implement these, and the app calls them.
  ['StreamAdapter.create', 'StreamAdapter.retain'],
  // express-rate-limit calls this with all of its own options.
  ['RateLimitStore.init'],
].flat()

/** The functions that refuse every unknown field. */
const strict =
  /^(openNode|handleShutdown|startNode|openMesh|saveSnapshot|prometheusMetrics|(session|keyv|rateLimit)Store|throttlerStorage|fastifyRateLimitStore|flexibleRateLimiter|socketIoAdapter|VirtualMesh|createApp|testDiscovery|mdns|verifyReceipt|Records|Settings.set|(Node|Client)\.queue|Queue\.(add|work|jobs|retryAll|discardAll|remove)|Stream\.(?!status)|App\.(?!run|subscribe))/

// The store loads this on demand, and virtual time would run away meanwhile.
await import('../../src/store/updates.ts')

const surface = functionsWithOptions()
const fixture = await StreamFixture.begin()
const { app, client } = await fixture.startApp()
const node = fixture.world.node('n1')
const tables: Record<string, Calls> = {
  node: await fixture.answer(engineCalls(node, 'node')),
  client: await fixture.answer(engineCalls(client, 'client')),
  host: hostCalls(node, client, fixture),
  service: serviceCalls(app),
  library: await libraryCalls(),
}
const rows = Object.entries(tables).flatMap(([part, calls]) => Object.keys(calls).map((name) => [name, part]))

/** The code and message of the error that a call, or the first step of its iteration, gives. */
function outcomeOf(call: Calls[string], options: unknown): Promise<string> {
  const run = async () => {
    const result = await call(options)
    await result?.[Symbol.asyncIterator]?.().next()
    return 'accepted'
  }
  return fixture.answer(run().catch((error) => `${error.code} ${error.message}`))
}

function sampleOf(type: string): unknown {
  if (type === 'number') return 1_000
  if (type === 'boolean') return true
  if (type === 'AbortSignal') return new AbortController().signal
  if (/^(\(|abstract new )/.test(type)) return () => undefined
  return /^(string|"|BytesLike|Consistency|RangeOrder|SyncKind|Expand)/.test(type) ? 'text' : {}
}

test('the table has every public function that takes options', () => {
  expect([...new Set(rows.map(([name]) => name)), ...exempt].sort()).toEqual([...surface.keys()].sort())
})

/** Options that the table itself passes. Beside the right name, a similar name is an extra field. */
const supplied =
  /^(connect (endpoints|ports)|Doc\S* replica|verifyReceipt clusterId|socketIoAdapter base|flexibleRateLimiter base|Stream\S* from)$/

test.each(rows)('%s (%s) refuses wrong options', async (name, part) => {
  const call = tables[part][name]
  // The extra field comes first, so the error would name it if it were refused.
  const extra = strict.test(name) ? {} : { requestId: 'r1' }
  for (const [option, type] of surface.get(name)) {
    if (supplied.test(`${name} ${option}`)) continue
    const swapped = option.slice(0, -2) + option.at(-1) + option.at(-2)
    for (const typo of [option.toUpperCase(), swapped].filter((one) => one !== option)) {
      const outcome = await outcomeOf(call, { ...extra, [typo]: sampleOf(type) })
      expect.soft(outcome).toMatch(new RegExp(`^InvalidArgument ${typo}: .*did you mean ${option}(Ms)?\\?`))
    }
    for (const value of { number: [NaN, 'soon'], boolean: ['false'], AbortSignal: [new AbortController()] }[type] ??
      []) {
      expect.soft(await outcomeOf(call, { [option]: value })).toMatch(new RegExp(`^InvalidArgument .*${option}`))
    }
  }
  // Where no option changes the result, a stray argument is allowed. Such a call would change the cluster here.
  const hasOwnOptions = [...surface.get(name)].some(
    ([option]) => !/^(signal|timeoutMs|consistency|transfer)$/.test(option),
  )
  for (const value of hasOwnOptions ? [5_000, 'EX', ['a'], () => undefined] : []) {
    expect.soft(await outcomeOf(call, value), String(value)).toMatch(/^InvalidArgument/)
  }
})
