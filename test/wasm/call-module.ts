/** Calls WebAssembly modules as the state machine does, without deploying them. */
import { encodeValue, isNitroError } from '../../base/index.ts'
import type { NitroError, Value, Wasm } from '../../base/index.ts'
import { Machine } from '../../execution/index.ts'
import { checked } from '../../execution/wasm/index.ts'
import type { Runnable } from '../../execution/wasm/index.ts'
import { runToCompletion } from '../../execution/wasm/rewrite.ts'

export const engine = (globalThis as unknown as { WebAssembly: Wasm & { validate(bytes: Uint8Array): boolean } })
  .WebAssembly

/** Returns a function that calls a method on a dedicated machine and returns its failure code, if any. */
export function callerOf(program: Runnable): (method: string, args?: Value) => string | undefined {
  const machine = new Machine({ programs: [], readBlock: () => undefined })
  machine.finishLoad()
  const place = { name: 'test', base: machine.modules['base'], print: undefined }
  return (method, args = null) => {
    program.run(place, method, encodeValue(args), { index: 1, position: 0, logTime: 0, wallTime: 0 }, false)
    return program.failure
  }
}

/** Returns the validation error, or undefined for a valid module. Rethrows errors other than `InvalidModule`. */
export function refusalOf(bytes: Uint8Array): NitroError | undefined {
  try {
    runToCompletion(checked(bytes))
    return undefined
  } catch (error) {
    if (isNitroError(error, 'InvalidModule')) return error
    throw error
  }
}
