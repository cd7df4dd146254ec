/** Micro-benchmarks of keys with short and long common prefixes: creating and finding them, and a watch that catches up. */
import { prefixEnd } from '../../base/index.ts'
import { writePut } from '../../execution/index.ts'
import type { Caller, Machine } from '../../execution/index.ts'
import { Cohort, Watcher } from '../../src/replica/watch/cohort.ts'
import { Matcher } from '../../src/replica/watch/matcher.ts'
import type { WatchOutlet } from '../../src/replica/watch/types.ts'
import type { Measure, Subject } from '../harness/measure.ts'
import { MemoryMachine } from './memory-machine.ts'
import { folderOf, keyOf, scrambled } from './prefixed-keys.ts'

const ops = 50_000
const value = new Uint8Array(64)

export const keysSubject: Subject = {
  name: 'keys',
  async run(measure) {
    for (const prefix of [8, 50, 200]) await measurePrefix(measure, prefix)
  },
}

async function measurePrefix(measure: Measure, prefix: number): Promise<void> {
  const ascending = Array.from({ length: ops }, (_, at) => keyOf(prefix, at))
  const random = Array.from({ length: ops }, (_, at) => keyOf(prefix, scrambled(at)))
  for (const [order, keys] of Object.entries({ ascending, random }))
    await measure({ name: `keys.create/prefix=${prefix},order=${order}`, ops, run: () => void machineWith(keys) })
  const machine = machineWith(random)
  await measure({
    name: `keys.get/prefix=${prefix}`,
    ops,
    run() {
      for (const key of random) machine.query('kv', 'get', key)
    },
  })
  const folder = folderOf(prefix, 0)
  for (const [matching, start] of Object.entries({ all: '', quarter: folder, none: `${folder}x` }))
    await measure({
      name: `keys.catchUp/prefix=${prefix},matching=${matching}`,
      ops,
      run: () => catchUp(machine, start),
    })
}

function machineWith(keys: readonly Uint8Array[]): Machine {
  return new MemoryMachine().fill(keys.length, (to, at) => writePut(to, undefined, keys[at] as Uint8Array, value))
    .machine
}

/** Passes the whole history to the watch of a prefix. */
function catchUp(machine: Machine, start: string): void {
  const matcher = new Matcher()
  const group = matcher.enter({ start, end: prefixEnd(start), puts: true, deletes: true, emits: true, previous: false })
  const cohort = new Cohort(1, 0)
  cohort.add(new Watcher(1, { hasRoom: true } as WatchOutlet, group, {} as Caller, Infinity))
  while (cohort.revision <= machine.revision)
    cohort.pass(machine, matcher, { given() {}, leftBehind() {}, refused() {} })
}
