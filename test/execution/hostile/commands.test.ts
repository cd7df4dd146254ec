/**
 * No command that voters let into the log may halt a machine, or make two machines differ. One machine runs on and seldom
 * flushes. Its twin has tiny chunks, and flushes and restarts often.
 */
import { expect, test } from 'vitest'
import { equalBytes, isNitroError } from '../../../base/index.ts'
import { tables } from '../../../execution/dispatch/all.ts'
import { builtinCommand, calledName, checkCommand, decodeCommand, flagsUpTo } from '../../../execution/index.ts'
import { forEachSigned } from '../../../src/replica/commands/frame-intake.ts'
import { decodeOffer } from '../../../src/replica/members/offers.ts'
import { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { BftHarness } from '../bft-harness.ts'
import { digestOf } from '../digest-of.ts'
import { codeOf } from '../harness.ts'
import { argumentsFor } from './arguments.ts'
import { HostileCommands, moduleCall, neverUnsigned, rowsOf, seeds } from './commands.ts'

const entries = 500
const succeeded = new Set()

/** The voters' check, without that of signatures. */
function mayEnterLog({ activation, makers }, { row, command }): boolean {
  try {
    if (row === 'system.cosigned') return makers.isBft
    // A mutation may have made it a command that no member knows.
    if (row === 'system.addDowntime') decodeCommand(command)
    if (row === 'documents.fold' || row === 'system.addDowntime') return !makers.isBft
    if (row === 'system.activate') {
      activation.check(decodeOffer(decodeCommand(command).args))
      return true
    }
    if (row === 'signed.frame') forEachSigned(command, checkCommand)
    const header = checkCommand(command)
    return header.program === 0 || builtinCommand(header).bft || !makers.isBft
  } catch (error) {
    if (!isNitroError(error)) throw error
    return false
  }
}

/** Reads everything, as honest clients and the member itself would. */
function expectEqualReads([one, twin], gen): void {
  gen.oddness = 0.05
  for (const [program, { queries }] of Object.entries(argumentsFor(gen, one.machine, 1))) {
    for (const [method, make] of Object.entries(queries)) {
      const args = make()
      const [first, second] = [one, twin].map(({ machine }) => machine.query(calledName(program), method, args))
      expect(equalBytes(first, second), `the query ${program}.${method}`).toBe(true)
    }
  }
  for (const { machine } of [one, twin]) {
    machine.visitEvents(machine.compactRevision, () => true, 'retained')
    machine.visitEvents(machine.documentCompactRevision, () => true, 'documents')
    expect(machine.damage).toBeUndefined()
    expect(machine.nextDeadline).not.toBeNaN()
  }
}

function applyEntry(both, hostile, trace): void {
  const { gen } = hostile
  const [one, twin] = both
  const maker = gen.pick(1, 2, 3, 4)
  const made = gen.list(4, () => hostile.next(one.machine, maker))
  // A fold is made for the state before the entry.
  const sent = made.filter((next, at) => mayEnterLog(one.machine, next) && (at === 0 || next.row !== 'documents.fold'))
  trace.splice(0, Infinity, ...sent.map(({ row }) => row))
  const elapsedMs = gen.flag(0.002) ? 40 * 86_400_000 : gen.pick(0, 1, 20, 300)
  const [results, ofTwin] = both.map((harness) => {
    harness.nowMs += elapsedMs
    return harness.from(maker, ...sent.map(({ command }) => command))
  })
  for (const [at, { row }] of sent.entries()) {
    expect(equalBytes(results[at], ofTwin[at]), `the answer to ${row}`).toBe(true)
    if (codeOf(results[at]) === 'ok') succeeded.add(row)
  }
  if (gen.flag(0.1)) {
    twin.flush()
    if (gen.flag()) twin.restart()
  }
  expect(twin.hash()).toBe(one.hash())
}

test.each(['commands', 'queries'])(
  'all %s of the dispatch tables have a function that makes their arguments',
  (kind) => {
    expect(rowsOf(argumentsFor(undefined, new BftHarness().machine, 1), kind).sort()).toEqual(
      rowsOf(tables, kind).sort(),
    )
  },
)

test.each(seeds(24))('seed %i: the machines go on, stay equal, and can be flushed, loaded and digested', (seed) => {
  // Some seeds run Raft's rules, for the rows that only a leader sends.
  const rules = seed % 4 === 0 ? { flags: flagsUpTo(), membersOf: undefined } : { opensOnce: true, leaseGraceMs: 1_500 }
  const both = [undefined, 2 + (seed % 3)].map((capacity) => new BftHarness({ ...rules, capacity }))
  // A leader's `settle` succeeds only after a whole round of dealing.
  const hostile = new HostileCommands(new SeededRandom(seed), undefined, seed % 4 === 0 ? ['draws'] : [])
  const trace = []
  for (let entry = 1; entry <= entries; entry++) {
    try {
      applyEntry(both, hostile, trace)
      if (entry % 25 === 0) expectEqualReads(both, hostile.gen)
      if (entry % 125 !== 0) continue
      for (const harness of both) harness.flush()
      expect(digestOf(both[1].disk)).toBe(digestOf(both[0].disk))
      const members = hostile.gen.pick(4, 4, 5, 7)
      for (const harness of both) harness.setMembers(members)
    } catch (cause) {
      throw new Error(`at entry ${entry}, with ${trace.join(', ')}`, { cause })
    }
  }
})

test('each command has also succeeded, so its arguments reach beyond the first check', () => {
  expect(
    [...rowsOf(tables, 'commands'), moduleCall].filter((row) => !succeeded.has(row) && !neverUnsigned.includes(row)),
  ).toEqual([])
})
