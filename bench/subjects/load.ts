/** Micro-benchmarks of a start without the disk: a state machine loads keys, expiring keys and the events of a stream. */
import { utf8 } from '../../base/index.ts'
import type { ByteWriter, KvRecord } from '../../base/index.ts'
import { Machine, encodeAppendArgs, encodeCommand, encodeWriteArgs } from '../../execution/index.ts'
import type { Case, Subject } from '../harness/measure.ts'
import { MemoryMachine } from './memory-machine.ts'
import { keyOf, scrambled } from './prefixed-keys.ts'

const count = 300_000
const eventsPerAppend = 100
const value = new Uint8Array(64)

export const load: Subject = {
  name: 'load',
  async run(measure) {
    for (const prefix of [8, 200]) {
      const name = `load.keys/prefix=${prefix}`
      await measure(loadCase(`${name},order=ascending`, count, (to, at) => put(to, keyOf(prefix, at))))
      await measure(loadCase(`${name},order=random`, count, (to, at) => put(to, keyOf(prefix, scrambled(at)))))
    }
    await measure(loadCase('load.keys/expiring=yes', count, (to, at) => put(to, keyOf(8, scrambled(at)), 86_400_000)))
    await measure(loadCase('load.events/ids=no', count / eventsPerAppend, (to) => append(to)))
    await measure(loadCase('load.events/ids=yes', count / eventsPerAppend, append))
  },
}

function loadCase(name: string, commands: number, command: (writer: ByteWriter, at: number) => void): Case {
  let records: KvRecord[] = []
  return {
    name,
    ops: count,
    before() {
      if (records.length === 0) records = new MemoryMachine().fill(commands, command).stored()
    },
    run() {
      const machine = new Machine({ programs: [], readBlock: () => undefined })
      for (const record of records) machine.load(...record)
      machine.finishLoad()
      if (records.length < 10) throw new Error(`${name}: the commands have stored almost nothing`)
    },
  }
}

function put(writer: ByteWriter, key: Uint8Array, ttlMs?: number): void {
  const args = encodeWriteArgs({ key, value, lease: 0, ttlMs, prevKv: false, ignoreValue: false, ignoreLease: false })
  encodeCommand(writer, { program: 'kv', method: 'write', args })
}

/** The events have ids if the batch has a number. */
function append(writer: ByteWriter, batch?: number): void {
  const events = Array.from({ length: eventsPerAppend }, (_, at) =>
    batch === undefined ? { value } : { value, id: utf8(`${batch}-${at}`.padStart(36, '0')) },
  )
  encodeCommand(writer, {
    program: 'nitro streams',
    method: 'append',
    args: encodeAppendArgs(utf8('shop/orders'), events),
  })
}
