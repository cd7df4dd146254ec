/**
 * The determinism check that every JavaScript runtime runs: it applies one log to a bare state machine, using the built
 * package.
 */
import {
  ByteWriter,
  EntryBuilder,
  Machine,
  ProgramError,
  answerBytes,
  decodeResult,
  decodeValue,
  encodeCommand,
  encodeValue,
  hashText,
  writeProgramSet,
} from 'nitrostate/execution'
import type { Program } from 'nitrostate/execution'
import { moduleMaker } from 'nitrostate/execution/wasm'

type Value = Parameters<typeof encodeValue>[0]

/** The bytes of the modules, as JSON can hold them. */
export type Modules = Readonly<Record<'c' | 'assemblyScript' | 'edges', readonly number[]>>

/** The answers so far, as `program.method: answer`, and the state hash after them. */
export interface Part {
  readonly answers: readonly string[]
  readonly hash: string
}

export interface Proof {
  readonly inCode: Part
  /** The same machine after the calls of modules, or the code of the error that ended it. */
  readonly deployed: Part | { readonly failure: string }
}

const shop: Program = {
  name: 'shop',
  version: 1,
  methods: {
    add(tx, args) {
      const { key, by } = args as { readonly key: string; readonly by: number }
      const count = Number(new TextDecoder().decode(tx.get(key))) + by
      tx.put(key, String(count))
      if (count < 0) throw new ProgramError('Negative')
      return count
    },
    reserve(tx, key) {
      const lease = tx.leases.grant(2_000)
      tx.put(`reserved/${key as string}`, tx.randomBytes(8), { lease })
      return [tx.random(), tx.logTime / 7, tx.range({ start: 'reserved/', end: 'reserved0' }).length]
    },
  },
}

class Log {
  private readonly answers: string[] = []
  private readonly machine: Machine

  constructor() {
    const { WebAssembly: wasm } = globalThis as unknown as { readonly WebAssembly: Parameters<typeof moduleMaker>[0] }
    this.machine = new Machine({ programs: [shop], modules: moduleMaker(wasm), readBlock: () => undefined })
    this.machine.finishLoad()
    const offer = new ByteWriter()
    writeProgramSet(offer, this.machine.activation.offer)
    this.apply('system', 'activate', offer.take())
  }

  get part(): Part {
    return { answers: [...this.answers], hash: hashText(this.machine.stateHash()) }
  }

  call(program: string, method: string, args: Value = null): void {
    const result = decodeResult(this.apply(program, method, encodeValue(args)))
    const answer = result.ok ? JSON.stringify(decodeValue(result.payload)) : result.error.message
    this.answers.push(`${program}.${method}: ${answer}`)
  }

  deploy(name: string, module: readonly number[], methods: readonly string[]): void {
    this.call('nitro modules', 'deploy', { name, module: Uint8Array.from(module), methods, delayMs: 1 })
  }

  private apply(program: string, method: string, args: Uint8Array): Uint8Array {
    const { machine } = this
    const [command, entry, index] = [new ByteWriter(), new EntryBuilder(), machine.appliedIndex + 1]
    encodeCommand(command, { program, method, args })
    entry.add(command.take())
    machine.startEntry(index, 1, entry.finish(100 * index, 1_700_000_000_000 + 100 * index))
    let result: Uint8Array = new Uint8Array()
    while (machine.step((_, answer) => void (result = answerBytes(answer))));
    machine.finishEntry()
    return result
  }
}

export const edgeMethods = ['floats', 'nans', 'divide', 'convert', 'across', 'kept', 'spin', 'recurse', 'grow']
const keys = ['visits', 'größe', '鍵', '🔑']

function count(log: Log, program: string, calls: number): void {
  for (let at = 0; at < calls; at++) {
    log.call(program, 'add', { key: keys[at % keys.length] as string, by: at % 7 === 6 ? -1e12 : at * at })
  }
}

function callModules(log: Log, modules: Modules): void {
  log.deploy('counter', modules.c, ['add'])
  count(log, 'counter', 50)
  log.deploy('counter', modules.assemblyScript, ['add'])
  count(log, 'counter', 50)
  log.deploy('counter', modules.edges, edgeMethods)
  for (let n = 0; n < 8; n++) for (const method of edgeMethods) log.call('counter', method, { n })
  log.call('nitro modules', 'rollback', { name: 'counter' })
  count(log, 'counter', 30)
}

export function prove(modules: Modules): Proof {
  const log = new Log()
  count(log, 'shop', 60)
  for (let at = 0; at < 40; at++) log.call('shop', 'reserve', String(at))
  const inCode = log.part
  try {
    callModules(log, modules)
  } catch (error) {
    return { inCode, deployed: { failure: String((error as { readonly code?: string }).code ?? error) } }
  }
  return { inCode, deployed: log.part }
}
