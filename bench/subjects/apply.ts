/** Micro-benchmarks of the state machine alone: applying entries, queries, and preparing a flush. */
import { decodeValue, encodeValue } from '../../base/index.ts'
import type { ByteWriter, Value } from '../../base/index.ts'
import { encodeCommand, writePut } from '../../execution/index.ts'
import type { Flush, Program } from '../../execution/index.ts'
import { numberedKey } from '../../src/cli/index.ts'
import type { Measure, Subject } from '../harness/measure.ts'
import { seededRandom } from '../harness/random.ts'
import { MemoryMachine, entryOf } from './memory-machine.ts'

const commandsPerEntry = 256
const keySpace = 10_000
const session = new Uint8Array(16).fill(9)

const counter: Program = {
  name: 'counter',
  version: 1,
  methods: {
    increment(tx, by) {
      const now = tx.get('hits')
      const next = Number(now === undefined ? 0 : decodeValue(now)) + Number(by)
      tx.put('hits', encodeValue(next))
      return next
    },
  },
}

/** `Machine`: puts with and without a session, gets, a user's program, sealing. */
export const apply: Subject = {
  name: 'apply',
  async run(measure) {
    const fixture = new MemoryMachine([counter])
    await puts(measure, fixture)
    await programs(measure, fixture)
    await gets(measure, fixture)
    await seals(measure, fixture)
  },
}

async function puts(measure: Measure, fixture: MemoryMachine): Promise<void> {
  const value = seededRandom().bytes(256)
  const random = seededRandom(3)
  const put = (writer: ByteWriter): void => writePut(writer, undefined, numberedKey(random.u32() % keySpace, 8), value)
  await entryCase(measure, fixture, 'apply.put/value=256,session=no', put)
  fixture.apply(entryOf(1, (writer) => encodeCommand(writer, { program: 'session', method: 'open', args: session })))
  let seq = 0
  const numbered = (writer: ByteWriter): void => {
    seq++
    const header = { session, seq, answeredUpTo: Math.max(0, seq - 512) }
    writePut(writer, header, numberedKey(random.u32() % keySpace, 8), value)
  }
  await entryCase(measure, fixture, 'apply.put/value=256,session=yes', numbered)
}

async function programs(measure: Measure, fixture: MemoryMachine): Promise<void> {
  const args: Value = 1
  const command = { program: 'counter', method: 'increment', args: encodeValue(args) }
  await entryCase(measure, fixture, 'apply.increment/program=user', (writer) => encodeCommand(writer, command))
}

/** Building the entry is not timed, because that is the proposer's work. */
function entryCase(
  measure: Measure,
  fixture: MemoryMachine,
  name: string,
  command: (writer: ByteWriter) => void,
): Promise<void> {
  let entry: Uint8Array | undefined
  return measure({
    name: `${name},commands=${commandsPerEntry}`,
    ops: commandsPerEntry,
    before: () => void (entry = entryOf(commandsPerEntry, command)),
    run() {
      if (entry !== undefined) fixture.apply(entry)
    },
    after: () => fixture.flushWhenFull(),
  })
}

async function gets(measure: Measure, fixture: MemoryMachine): Promise<void> {
  fixture.flush()
  const keys = Array.from({ length: 1000 }, (_, at) => numberedKey(at * 7, 8))
  await measure({
    name: 'apply.get/value=256,from=blocks',
    ops: keys.length,
    run() {
      for (const key of keys) fixture.machine.query('kv', 'get', key)
    },
  })
}

async function seals(measure: Measure, fixture: MemoryMachine): Promise<void> {
  const random = seededRandom(5)
  const value = random.bytes(256)
  const records = 4 * commandsPerEntry
  let flush: Flush | undefined
  await measure({
    name: `apply.seal/value=256,records=${records}`,
    ops: records,
    before() {
      const put = (writer: ByteWriter): void =>
        writePut(writer, undefined, numberedKey(random.u32() % keySpace, 8), value)
      for (let at = 0; at < 4; at++) fixture.apply(entryOf(commandsPerEntry, put))
    },
    run: () => void (flush = fixture.machine.seal()),
    after: () => fixture.store(flush),
  })
}
