/**
 * Measures the in-process cost of calling a WebAssembly program: the overhead of metering, and a deployed counter
 * against one in TypeScript.
 */
import { encodeValue, latin1, systemWasm, utf8 } from '../../base/index.ts'
import type { Value, Wasm } from '../../base/index.ts'
import { ProgramError, decodeGetResult, decodeResult, encodeCommand } from '../../execution/index.ts'
import type { Program } from '../../execution/index.ts'
import { moduleMaker } from '../../execution/wasm/index.ts'
import type { ModuleProgram } from '../../execution/wasm/program.ts'
import { methodGuard } from '../../src/node/containment/method-guard.ts'
import { MemoryMachine, entryOf } from '../subjects/memory-machine.ts'
import { inPairs } from './pairs.ts'
import type { Pair } from './pairs.ts'

export const callsPerEntry = 100
const wasm = systemWasm() as Wasm

/**
 * Compares an instrumented method, including fuel metering, write tracking and the memory reset after the call, with
 * the compiler's original.
 */
export function meteredAndPlain(module: Uint8Array<ArrayBuffer>, method: string, rounds: number): Pair[] {
  const plain = new wasm.Instance(new wasm.Module(module), {}).exports[method] as () => void
  const { instance } = moduleMaker(wasm)(module) as ModuleProgram
  const metered = instance.exported(method)
  const call = (): void => {
    instance.run(metered)
    instance.restore()
  }
  return inPairs(rounds, 150, call, plain)
}

/** The TypeScript equivalent of the counter module. It writes the same value under the same key. */
const counter: Program = {
  name: 'counter',
  version: 1,
  methods: {
    add(tx, args) {
      const { key, by } = args as { readonly key: string; readonly by: number }
      const stored = `counter/${key}`
      const before = tx.get(stored)
      const count = (before === undefined ? 0 : Number(latin1(before))) + by
      if (count < 0) throw new ProgramError('Negative')
      tx.put(stored, String(count))
      return count
    },
  },
}

function entry(count: number, program: string, method: string, args: Value, logTime?: number): Uint8Array {
  return entryOf(count, (writer) => encodeCommand(writer, { program, method, args: encodeValue(args) }), logTime)
}

/**
 * Compares applying entries to a deployed counter and to the TypeScript one. Throws unless both have counted every
 * call.
 */
export function deployedAndInCode(module: Uint8Array, rounds: number): Pair[] {
  const deployed = new MemoryMachine([], { modules: moduleMaker(wasm) })
  const inCode = new MemoryMachine([counter], { guard: methodGuard })
  deployed.apply(entry(1, 'nitro modules', 'deploy', { name: 'counter', module, methods: ['add'], delayMs: 1 }, 0))
  const calls = entry(callsPerEntry, 'counter', 'add', { key: 'visits', by: 1 })
  const runs = 250
  const flush = (): void => [deployed, inCode].forEach((fixture) => fixture.flushWhenFull())
  const pairs = inPairs(
    rounds,
    runs,
    () => deployed.apply(calls),
    () => inCode.apply(calls),
    flush,
  )
  const counts = [deployed, inCode].map(countIn)
  const wanted = (rounds + 1) * runs * callsPerEntry
  if (counts.some((count) => count !== wanted)) throw new Error(`${wanted} calls have counted ${counts.join(' and ')}`)
  return pairs
}

function countIn({ machine }: MemoryMachine): number {
  const result = decodeResult(machine.query('kv', 'get', utf8('counter/visits')))
  if (!result.ok) throw result.error
  return Number(latin1(decodeGetResult(result.payload).record?.value ?? new Uint8Array()))
}
