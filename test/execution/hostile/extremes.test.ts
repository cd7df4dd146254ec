/**
 * Takes commands that succeed, and gives each of their fields each extreme value in turn. Random commands seldom have one
 * extreme field while all others pass their checks.
 */
import { expect, test } from 'vitest'
import { encodeValue } from '../../../base/index.ts'
import { tables } from '../../../execution/dispatch/all.ts'
import { calledName, encodeCancelArgs, flagsUpTo } from '../../../execution/index.ts'
import { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { command } from '../auth/harness.ts'
import { BftHarness } from '../bft-harness.ts'
import { digestOf } from '../digest-of.ts'
import { call, codeOf, numbered, open, sessionId } from '../harness.ts'
import { HostileCommands, argsOf, moduleCall, neverUnsigned, rowsOf, seeds } from './commands.ts'
import { Inputs } from './inputs.ts'

const onBft = rowsOf(tables, 'commands').filter((row) => {
  const [program, method] = row.split('.')
  return tables[program].commands[method].bft && !neverUnsigned.includes(row)
})

/** Applies the command that a seed makes for a row. */
function attempt(harness, row, seed, forced?) {
  const gen = Object.assign(new Inputs(new SeededRandom(seed)), { forced })
  const maker = gen.pick(1, 2, 3, 4)
  const [program, method] = row.split('.')
  harness.nowMs += 50
  const [result] = harness.from(
    maker,
    command('owner', calledName(program), method, argsOf(row, gen, harness.machine, maker)),
  )
  return { isOk: codeOf(result) === 'ok', extremeCounts: gen.extremeCounts }
}

function expectSurvivesRestart(harness): void {
  harness.flush()
  const hash = harness.hash()
  harness.restart()
  expect(harness.hash()).toBe(hash)
  digestOf(harness.disk)
}

function rewind(harness, disk): void {
  harness.disk.clear()
  for (const [key, value] of disk) harness.disk.set(key, value)
  harness.restart()
  harness.nowMs = harness.machine.logTime
}

/** Tries all extreme values on the state that the disk has. */
function sweep(harness, row, seed, extremeCounts): void {
  const disk = new Map(harness.disk)
  rewind(harness, disk)
  for (const [at, count] of extremeCounts.entries()) {
    for (let extreme = 0; extreme < count; extreme++) {
      try {
        if (!attempt(harness, row, seed, { at, extreme }).isOk && extreme < count - 1) continue
        expectSurvivesRestart(harness)
        // Everything expires.
        harness.apply([], harness.nowMs + 400 * 86_400_000)
        harness.flush()
        rewind(harness, disk)
      } catch (cause) {
        throw new Error(`${row} with extreme value ${extreme} in field ${at}`, { cause })
      }
    }
  }
}

test.each(seeds(1))(
  'seed %i: no extreme value in any field halts the machine, or leaves a state that does not load',
  (seed) => {
    const random = new SeededRandom(seed)
    const harness = new BftHarness({ opensOnce: true, capacity: 64 })
    const { rows } = new HostileCommands(random, onBft)
    const left = new Set([...onBft, moduleCall])
    for (let step = 0; left.size > 0 && step < 20_000; step++) {
      const row = random.pick(rows)
      // The first commands only populate the state.
      const isDue = step > 300 && left.has(row)
      if (isDue) harness.flush()
      const { extremeCounts, isOk } = attempt(harness, row, `${seed} ${step}`)
      if (isDue && isOk && left.delete(row)) sweep(harness, row, `${seed} ${step}`, extremeCounts)
    }
    expect([...left]).toEqual([])
  },
  400_000,
)

test('a record that grows too large to be stored is not kept in memory either', () => {
  const harness = new BftHarness()
  const none = new Uint8Array()
  const trust = (method, args) => codeOf(harness.run(command('owner', 'nitro trust', method, encodeValue(args))))
  trust('found', { epoch: 1, certificate: none, key: none, seals: [], required: false, signingKey: none })
  trust('invite', { kind: 'user', name: 'ada', hash: none, uses: 3, ttlMs: 0, role: '', learner: false })
  const admit = (length) =>
    trust('admit', { number: 1, hash: none, taker: new Uint8Array(length), endMs: 0, device: none })
  expect([1_400_001, 1_400_002, 1_400_003].map((length) => admit(length) === 'ok')).toEqual([true, true, false])
  expect(admit(32)).toBe('ok')
})

test('on Raft, a session whose id is all zeros survives a restart, and a restore on BFT ends it', () => {
  const harness = new BftHarness({ flags: flagsUpTo(), membersOf: undefined })
  expect(codeOf(harness.run(open(0)))).toBe('ok')
  expectSurvivesRestart(harness)
  harness.options.opensOnce = true
  harness.restart()
  harness.apply([])
  expectSurvivesRestart(harness)
  expect(harness.machine.sessionCount).toBe(0)
})

test('a command that cancels its own number leaves a session that loads', () => {
  const harness = new BftHarness()
  harness.from(1, open(1), call('session', 'cancel', encodeCancelArgs(sessionId(1), 1), numbered(1, 1)))
  expectSurvivesRestart(harness)
})
