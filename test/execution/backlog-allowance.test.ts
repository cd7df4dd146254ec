/** Methods with `mayExceedQuota` go on in a full cluster, up to a bound. */
import { describe, expect, test } from 'vitest'
import { encodeValue, flagNumbers } from '../../base/index.ts'
import { defineProgram, encodeShortageReport, flagsUpTo, manifestOf, mayExceedQuota } from '../../execution/index.ts'
import type { Transaction } from '../../execution/index.ts'
import { backlogAllowanceOf } from '../../execution/space/allowance.ts'
import { activateCommand } from '../support/activation.ts'
import { MachineHarness, call, codeOf, del, errorOf, payloadOf, put } from './harness.ts'
import { StreamHarness } from './streams-harness.ts'
import { grantLease } from './sync-harness.ts'

const mebibyte = 1 << 20
/** What a key of six characters takes beside its value. */
const overhead = 62

/** Writes `count` keys from the number `from` on, which take `bytes` each. */
function write(tx: Transaction, [from, count, bytes]: readonly [number, number, number]): void {
  for (let at = from; at < from + count; at++) tx.put(String(at).padStart(6, '0'), new Uint8Array(bytes - overhead))
}

const program = defineProgram({ name: 'jobs', version: 1, methods: { add: write, finish: mayExceedQuota(write) } })
const configure = (changes) => call('nitro cluster', 'configure', encodeValue(changes))
const add = (from, count = 1, bytes = 100) => call('jobs', 'add', encodeValue([from, count, bytes]))
const finish = (from, count = 1, bytes = 100) => call('jobs', 'finish', encodeValue([from, count, bytes]))

/** A machine whose quota is used up by ten keys of 100 bytes. */
function full(quota: object = { quotaBytes: 1_000 }, options = {}) {
  const harness = new MachineHarness({ programs: [program], capacity: undefined, ...options })
  for (const command of [configure(quota), add(0, 10)]) payloadOf(harness.run(command))
  return harness
}

function useMebibytes(harness: MachineHarness, count: number): void {
  for (let at = 0; at < count; at++) payloadOf(harness.run(finish(100 + at, 1, mebibyte)))
}

describe('the bound', () => {
  test('a marked method exceeds a small quota by exactly 16 MiB, also across a restart, and others do not', () => {
    const harness = full()
    expect([add(10), put('a', '')].map((command) => codeOf(harness.run(command)))).toEqual(['NoSpace', 'NoSpace'])
    useMebibytes(harness, 16)
    harness.flush()
    harness.restart()
    const error = errorOf(harness.run(finish(0, 1, 101)))
    expect(error).toMatchObject({ code: 'NoSpace', executed: 'no' })
    const used = 1_000 + 16 * mebibyte
    expect(error.details).toEqual({ resource: 'quotaBytes', limit: 1_000, used, needed: 1, allowance: 16 * mebibyte })
    expect(error.message).toContain('the quota of 1000 bytes is reached, and so is the allowance of 16777216 more')
    expect([finish(0, 1, 99), finish(1, 1, 101)].map((command) => codeOf(harness.run(command)))).toEqual(['ok', 'ok'])
  })

  test('a marked method exceeds a small quota of keys by exactly 65,536', () => {
    const harness = full({ quotaKeys: 10 })
    expect(codeOf(harness.run(add(10)))).toBe('NoSpace')
    for (let at = 0; at < 8; at++) payloadOf(harness.run(finish(10 + at * 8_192, 8_192)))
    expect(errorOf(harness.run(finish(100_000))).details).toMatchObject({ resource: 'quotaKeys', allowance: 65_536 })
  })

  test('a large quota may be exceeded by a quarter', () => {
    expect(backlogAllowanceOf(2 ** 31 + 3, 16 * mebibyte)).toBe(2 ** 29)
  })

  test('a call that does not grow the state passes, even if the quota is lowered far below the size', () => {
    const harness = full({ quotaBytes: 10 * mebibyte })
    useMebibytes(harness, 18)
    payloadOf(harness.run(configure({ quotaBytes: 1 })))
    expect([finish(0), finish(10)].map((command) => codeOf(harness.run(command)))).toEqual(['ok', 'NoSpace'])
  })

  test.each(['disk', 'memory'])('a shortage of %s refuses a marked method', (resource) => {
    const harness = full()
    const report = encodeShortageReport({ member: 'n2', resource, blocksGrowth: true })
    payloadOf(harness.run(call('nitro cluster', 'report', report)))
    expect(errorOf(harness.run(finish(10))).details).toEqual({ resource, member: 'n2' })
  })

  test('before its flag the mark does nothing, and the refusal says how to switch the flag on', () => {
    const harness = new MachineHarness({ programs: [program], activate: false })
    const { programs, flags } = harness.machine.activation.offer
    harness.run(activateCommand({ programs, flags: flagsUpTo(flagNumbers.safeDefaults - 1) }))
    payloadOf(harness.run(configure({ quotaBytes: 1_000 })))
    payloadOf(harness.run(finish(0, 10)))
    expect(errorOf(harness.run(finish(10))).message).toContain('flag 27 with "nitrostate member finish-upgrade"')
    harness.run(activateCommand({ programs: [], flags }))
    expect(codeOf(harness.run(finish(10)))).toBe('ok')
  })
})

describe('beside other writers', () => {
  test('the alarm stays raised while marked methods work, and ends below the quota', () => {
    const harness = full()
    useMebibytes(harness, 1)
    payloadOf(harness.run(finish(10, 1, 900)))
    expect(harness.machine.space.reachedQuotas).toEqual(['quotaBytes'])
    payloadOf(harness.run(del({ start: Buffer.from('000009'), fromKey: true })))
    expect(harness.machine.space.reachedQuotas).toEqual([])
  })

  test('the leases of locks keep their room', () => {
    const harness = full()
    payloadOf(harness.run(grantLease(1)))
    useMebibytes(harness, 15)
    expect(codeOf(harness.run(grantLease(2)))).toBe('ok')
  })

  test('turns of growth and deletion do not raise the room of locks beyond the bound', () => {
    const harness = full()
    payloadOf(harness.run(grantLease(1)))
    for (let turn = 0; turn < 3; turn++) {
      useMebibytes(harness, 8)
      payloadOf(harness.run(del({ start: Buffer.from('000100'), fromKey: true })))
    }
    expect(harness.machine.space.allowance.baselines?.bytes).toBe(1_000 + 16 * mebibyte)
  })
})

test('an event is buried at the quota only with the flag, and is refused as in 0.5.0 before it', async () => {
  const harness = new StreamHarness({}, [...flagsUpTo(flagNumbers.safeDefaults - 1)])
  const { streams } = harness
  await streams.append('shop/s', [{ value: 'failing' }])
  await streams.begin('shop/s', 'g', 1)
  payloadOf(harness.run(configure({ quotaKeys: 1 })))
  const [event] = await harness.all('shop/s')
  const bury = () => streams.bury('shop/s', 'g', event!, { attempts: 1, reason: 'it throws' })
  const { details } = await bury().catch((error) => error)
  expect(details).toEqual({ resource: 'quotaKeys', limit: 1, used: 1, needed: 1 })
  harness.run(activateCommand({ programs: [], flags: flagsUpTo() }))
  expect(await bury()).toBe(true)
})

describe('the mark', () => {
  const hashOf = (methods) => manifestOf([{ name: 'jobs', version: 1, methods }]).programs[0]?.hash

  test('is part of the version, so that members which disagree about it never run the same call', () => {
    const marked = mayExceedQuota(write)
    const variants = [write, marked].flatMap((a) => [write, marked].map((b) => hashOf({ a, b })))
    expect(new Set(variants).size).toBe(4)
    expect(hashOf({ b: marked, a: marked })).toBe(variants[3])
  })

  test('is refused for a query, and for anything but a function', () => {
    const queries = { look: mayExceedQuota(() => null) }
    expect(() => defineProgram({ name: 'jobs', version: 1, methods: {}, queries })).toThrow('look is a query')
    expect(() => mayExceedQuota('finish' as never)).toThrow('takes a method')
  })

  test('is refused as an option of the program, where it would do nothing', () => {
    const definition = { name: 'jobs', version: 1, methods: {}, mayExceedQuota: true }
    expect(() => defineProgram(definition)).toThrow('wrap each method')
  })
})
