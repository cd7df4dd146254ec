/** A test state machine that runs WebAssembly modules, with a clock that the test advances. */
import { decodeValue, encodeValue } from '../../base/index.ts'
import type { Value } from '../../base/index.ts'
import { decodeResult } from '../../execution/index.ts'
import { moduleMaker } from '../../execution/wasm/index.ts'
import { activateAll } from '../support/activation.ts'
import { engine } from '../support/wasm.ts'
import { MachineHarness, call } from './harness.ts'
import type { Options } from './harness.ts'

export const command = (program: string, method: string, args: Value = null): Uint8Array =>
  call(program, method, encodeValue(args))

export const deploy = (name: string, module: Uint8Array, delayMs = 1): Uint8Array =>
  command('nitro modules', 'deploy', { name, module, methods: [], delayMs })

/** Returns the value of a result. For an error, returns `!` followed by its code or the program's own code. */
export function outcomeOf(result: Uint8Array | undefined): Value {
  const outcome = decodeResult(result as Uint8Array)
  if (outcome.ok) return decodeValue(outcome.payload)
  const { code, details } = outcome.error
  return `!${code === 'ProgramError' ? String(details['code']) : code}`
}

export class ModulesHarness extends MachineHarness {
  nowMs = 0

  constructor(options: Options = {}) {
    super({ modules: moduleMaker(engine), ...options, activate: false })
    activateAll(this.machine)
  }

  override run(bytes: Uint8Array): Uint8Array {
    return this.apply([bytes], this.nowMs, 1_000_000 + this.nowMs)[0] as Uint8Array
  }

  /** Deploys a module and advances time until it is active. */
  install(name: string, module: Uint8Array): Value {
    const outcome = outcomeOf(this.run(deploy(name, module)))
    this.apply([], ++this.nowMs)
    return outcome
  }

  call(program: string, method: string, args: Value = null): Value {
    return outcomeOf(this.run(command(program, method, args)))
  }

  ask(program: string, method: string, args: Value = null): Value {
    return outcomeOf(this.machine.query(program, method, encodeValue(args)))
  }

  /** The keys that hold modules and their versions. */
  stored(): string[] {
    const { records } = this.range({ start: Uint8Array.of(0, 0x6d), end: Uint8Array.of(0, 0x6e) })
    return records.map(({ key }) => String.fromCharCode(...key.subarray(2)).replace('\0', ' '))
  }
}
