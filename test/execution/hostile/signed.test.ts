/**
 * Fills frames with random commands and verified reads, and replays them. Two machines that flush and restart differently
 * must give the same bytes. And once signatures are required, nothing that one member sends may change what users rely on.
 */
import { expect, test } from 'vitest'
import { below, encodeValue, equalBytes, hex, isNitroError, utf8 } from '../../../base/index.ts'
import { tables } from '../../../execution/dispatch/all.ts'
import {
  calledName,
  checkCommand,
  decodeCommand,
  decodeResult,
  encodeDocumentKey,
  encodeInspectArgs,
  encodeLeaseGrantArgs,
  encodeRangeArgs,
  encodeSignatureRule,
  frameAt,
} from '../../../execution/index.ts'
import { SeededRandom } from '../../../src/testing/runtime/random.ts'
import { digestOf } from '../digest-of.ts'
import { call, cancel, close, codeOf, numbered } from '../harness.ts'
import { SignedHarness, frame, openAt, read, resultsOf } from '../signed/harness.ts'
import { acquire, resource } from '../sync-harness.ts'
import { argumentsFor } from './arguments.ts'
import { HostileCommands, argsOf, moduleCall, rowsOf, seeds } from './commands.ts'

const moduleQuery = 'counter.count'
const queries = [...rowsOf(tables, 'queries'), moduleQuery]
/** Without these rows, the users would soon be locked out, or the state too small. */
const inFrames = rowsOf(tables, 'commands').filter(
  (row) => !/^(system|session)\.|disable|userDelete|RevokeRole/.test(row),
)
const succeeded = new Set()

/** Voters refuse a command of a later release, at which every machine halts. */
function isKnown(command): boolean {
  try {
    checkCommand(command)
  } catch (error) {
    if (isNitroError(error, 'UnsupportedFormat')) return false
  }
  return frameAt(command, 0, command.length)?.commands.every(isKnown) ?? true
}

function innerCommand(harness, { gen, rows }, user) {
  const { machine } = harness
  gen.oddness = gen.pick(0, 0, 0.1)
  const id = gen.pick(1, 2, 3)
  if (gen.flag(0.1)) {
    const others = [openAt(id, gen.number(below(gen.random, 30))), close(id), cancel(id, gen.number(1, 2))]
    return {
      row: 'session',
      command: gen.pick(...others, call('kv', 'put', gen.bytes('\x01a'), numbered(id, gen.pick(1, 2)))),
    }
  }
  const isRead = gen.flag(0.4)
  const row = gen.random.pick(isRead ? queries : rows)
  const [program, method] = row.split('.')
  const made =
    isRead && row !== moduleQuery
      ? argumentsFor(gen, machine, 1)[program].queries[method]()
      : argsOf(isRead ? moduleCall : row, gen, machine, 1)
  const args = gen.flag(0.1) ? gen.mutated(made) : made
  const header = row === 'trust.redeem' ? undefined : harness.next(user)
  const command = isRead ? read(calledName(program), method, args) : call(calledName(program), method, args, header)
  return { row: isRead ? `query ${row}` : row, command: gen.flag(0.02) ? gen.mutated(command) : command }
}

function randomFrame(harness, hostile) {
  const user = hostile.gen.pick('root', 'root', 'ada', 'bob')
  const make = () => innerCommand(harness, hostile, user)
  const inner = [make(), ...hostile.gen.list(4, make)].filter(({ command }) => isKnown(command))
  const commands = inner.length === 0 ? [read('nitro signed', 'rule')] : inner.map(({ command }) => command)
  return { rows: inner.map(({ row }) => row), command: frame(user, commands) }
}

/** An unsigned command that one member can get past the voters. */
function unsignedCommands(harness, hostile, maker) {
  const made = hostile.gen.list(3, () => hostile.next(harness.machine, maker))
  return made.flatMap(({ command }) => {
    try {
      const { program, method } = decodeCommand(command)
      const row = tables[program.replace('nitro ', '')]?.commands[method]
      checkCommand(command)
      return row?.bft !== false && method !== 'setFuel' && isKnown(command) ? [command] : []
    } catch (error) {
      if (!isNitroError(error)) throw error
      return []
    }
  })
}

test.each(seeds(8))('seed %i: machines give the same bytes for frames, whatever they have flushed or freed', (seed) => {
  const limits = { historyRevisions: 20, sessions: 3 }
  const both = [undefined, 2 + (seed % 3)].map(
    (capacity) => new SignedHarness({ limits, capacity, cacheBytes: capacity && 0 }),
  )
  const [one, twin] = both
  const hostile = new HostileCommands(new SeededRandom(seed), inFrames)
  const { gen } = hostile
  const sent = []
  for (let entry = 1; entry <= 400; entry++) {
    const next = sent.length > 0 && gen.flag(0.1) ? gen.random.pick(sent) : randomFrame(one, hostile)
    sent.push(next)
    const maker = gen.pick(1, 2, 3, 4)
    const unsigned = one.machine.auth.unsignedRole === undefined ? [] : unsignedCommands(one, hostile, maker)
    const elapsedMs = gen.pick(0, 1, 20, 300)
    const [answers, ofTwin] = both.map((harness) => {
      harness.nowMs += elapsedMs
      return harness.from(maker, next.command, ...unsigned)
    })
    expect(equalBytes(answers[0], ofTwin[0]), `entry ${entry}, with ${next.rows.join(', ')}`).toBe(true)
    for (const [at, { result }] of resultsOf(answers[0]).entries())
      if (codeOf(result) === 'ok') succeeded.add(next.rows[at])
    if (entry % 50 === 0) {
      const rule = gen.pick({ isRequired: false }, { isRequired: true }, { isRequired: true, except: 'staff' })
      for (const harness of both) harness.order('auth', 'requireSignatures', encodeSignatureRule(rule))
    }
    if (gen.flag(0.15)) {
      twin.flush()
      if (gen.flag()) twin.restart()
    }
    expect(twin.hash(), `entry ${entry}, with ${next.rows.join(', ')}`).toBe(one.hash())
  }
  for (const harness of both) harness.flush()
  expect(digestOf(twin.disk)).toBe(digestOf(one.disk))
})

test('each query but one has also been answered in a frame', () => {
  expect(queries.filter((row) => !succeeded.has(`query ${row}`))).toEqual(['modules.check'])
})

/** What users rely on, without the revision, which draws and the excepted role may raise. */
function guarded({ machine }) {
  const ask = (program, method, args = new Uint8Array()) => decodeResult(machine.query(program, method, args)).payload
  const afterRevision = (payload) => hex(payload.subarray(payload.findIndex((byte) => byte < 0x80) + 1))
  const { created, changed, tail } = machine.documents.find('note') ?? {}
  return {
    keys: afterRevision(ask('kv', 'range', encodeRangeArgs({ start: utf8('a'), end: utf8('d') }))),
    lock: afterRevision(ask('sync', 'inspect', encodeInspectArgs(resource('door')))),
    users: hex(ask('nitro trust', 'review')),
    passwords: [...machine.auth.users.values()].map(({ credential }) => hex(credential)),
    rule: hex(ask('nitro signed', 'rule')),
    settings: hex(ask('nitro cluster', 'settings')),
    modules: [...machine.modules.versions.byName.values()].flat(),
    document: [created, changed, tail?.hold],
    stream: machine.streams.find('shop/orders')?.next,
    history: [machine.compactRevision, machine.documentCompactRevision],
    isGrowthBlocked: machine.space.shortages.blocking !== undefined,
  }
}

test.each(seeds(4))('seed %i: once signatures are required, a member changes nothing outside the role', (seed) => {
  const harness = new SignedHarness()
  const hostile = new HostileCommands(new SeededRandom(seed))
  const { gen } = hostile
  harness.addRole('guests', 'd/', 'd0')
  const signed = (row, args = argsOf(row, gen, harness.machine, 1)) => {
    const [program, method] = row.split('.')
    return frame('root', [call(calledName(program), method, args, harness.next('root'))])
  }
  const replays = []
  const send = (command) => replays.push(command) && harness.run(command)
  send(signed('lease.grant', encodeLeaseGrantArgs(1, 10 ** 9)))
  send(frame('root', [acquire(resource('door'), 1, 1, {}, harness.next('root'))]))
  send(signed('documents.delete', encodeDocumentKey(utf8('note'))))
  for (const row of ['kv.put', 'documents.merge', 'modules.deploy', 'streams.append'])
    for (let times = 0; times < 6; times++) send(signed(row))
  send(signed('cluster.configure', encodeValue({ quotaKeys: 10 ** 6 })))
  harness.requireSignatures(seed % 2 === 0 ? 'guests' : undefined)
  // The delayed events become due.
  harness.nowMs += 2000
  harness.from(1)
  const before = guarded(harness)
  expect([before.document[0], before.modules[0], before.stream]).not.toContain(undefined)
  for (let entry = 1; entry <= 1500; entry++) {
    harness.nowMs += 20
    harness.from(4, gen.random.pick(replays), ...unsignedCommands(harness, hostile, 4))
    if (entry % 10 === 0) expect(guarded(harness), `entry ${entry}`).toEqual(before)
  }
})
