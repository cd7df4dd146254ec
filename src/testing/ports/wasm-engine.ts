/**
 * The WebAssembly port of a simulated member. It uses the real engine, but compiling takes virtual time and may be
 * slow, and compiling and calls may fail.
 */
import { latin1, present, systemWasm } from '../../../base/index.ts'
import type { Wasm, WasmInstance } from '../../../base/index.ts'
import type { Member } from '../cluster/member.ts'
import type { Life } from '../runtime/process.ts'
import type { SeededRandom } from '../runtime/random.ts'

/** The fault rates of a simulated engine. */
export interface EngineFaults {
  /** The fraction of compilations that outlast the delay before a new version becomes active. */
  readonly late: number
  /** The fraction of compilations that fail. Calls fail a thirtieth as often. */
  readonly failing: number
}

/** Only a simulated engine fails with this text. */
export const engineError = 'the simulated engine has no memory left'

const compiledMax = 256
const compiled = new Map<string, object>()
const realWasm = (): Wasm => present(systemWasm(), 'WebAssembly')

function compiledOf(bytes: Uint8Array<ArrayBuffer>): object {
  if (compiled.size > compiledMax) compiled.clear()
  const key = latin1(bytes)
  const module = compiled.get(key) ?? new (realWasm().Module)(bytes)
  compiled.set(key, module)
  return module
}

/** Creates the port for one life of a member. */
export function simulatedWasm(member: Pick<Member, 'engineFaults'>, { scheduler }: Life, random: SeededRandom): Wasm {
  const mayFail = (share: number): void => {
    if (random.chance(share * (member.engineFaults?.failing ?? 0))) throw new RangeError(engineError)
  }
  // Fail after the method has run, so that there are effects that must be discarded.
  const failing = (method: () => void) => (): void => {
    method()
    mayFail(1 / 30)
  }
  class Instance implements WasmInstance {
    readonly exports: Record<string, unknown>

    constructor(...parameters: ConstructorParameters<Wasm['Instance']>) {
      this.exports = { ...new (realWasm().Instance)(...parameters).exports }
      for (const [name, one] of Object.entries(this.exports))
        if (!name.startsWith('~')) this.exports[name] = failing(one as () => void)
    }
  }
  return {
    Instance,
    // A node creates a `Memory` only as a feature test, and a real one reserves gigabytes of address space.
    Memory: Object,
    get Module() {
      return realWasm().Module
    },
    get RuntimeError() {
      return realWasm().RuntimeError
    },
    async compile(bytes) {
      const tookMs = random.chance(member.engineFaults?.late ?? 0)
        ? random.between(1_000, 2_500)
        : random.between(0, 50)
      await new Promise<void>((done) => void scheduler.after(tookMs, done))
      mayFail(1)
      return compiledOf(bytes)
    },
  }
}
