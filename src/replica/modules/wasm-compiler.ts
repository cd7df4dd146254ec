/**
 * Compiles deployed WebAssembly modules without blocking the member. Validation and instantiation run in time slices,
 * and the JavaScript engine compiles in the background.
 */
import { NitroError, equalBytes, systemWasm } from '../../../base/index.ts'
import { checked, hostFailed, started } from '../../../execution/wasm/index.ts'
import type { CheckedModule, Runnable, Sliced } from '../../../execution/wasm/index.ts'
import { nextTurn } from '../../waiting/index.ts'
import { KnownTypes } from './known-types.ts'
import type { ModulesOptions } from './options.ts'

const sliceMs = 5

export class WasmCompiler {
  private readonly options: ModulesOptions
  private readonly types = new KnownTypes()
  /** Caches the module that was validated last, since it will most likely be the next one committed. */
  private cached: { readonly module: Uint8Array; readonly runnable: Runnable } | undefined

  constructor(options: ModulesOptions) {
    this.options = options
  }

  /**
   * Validates a module, and returns its bytes for storage and its methods. Throws like {@link compile}, and
   * `LimitExceeded`.
   */
  async validate(bytes: Uint8Array): Promise<{ readonly module: Uint8Array; readonly methods: readonly string[] }> {
    const found = await this.inSlices(checked(bytes))
    this.types.add(found)
    const runnable = await this.instantiate(found)
    const module = found.module.stripped()
    this.cached = { module, runnable }
    return { module, methods: found.methods }
  }

  /** Throws `InvalidModule`, `HostFailed`, `Closed`. */
  async compile(module: Uint8Array): Promise<Runnable> {
    const { cached } = this
    if (cached === undefined || !equalBytes(cached.module, module))
      return this.instantiate(await this.inSlices(checked(module)))
    this.cached = undefined
    return cached.runnable
  }

  private async instantiate(module: CheckedModule): Promise<Runnable> {
    const wasm = this.options.ports.wasm ?? systemWasm()
    if (wasm === undefined) throw hostFailed('it has no WebAssembly')
    const compiled = await wasm.compile(module.code).catch((error: unknown) => Promise.reject(hostFailed(error)))
    return this.inSlices(started(wasm, compiled, module))
  }

  private async inSlices<Result>(work: Sliced<Result>): Promise<Result> {
    const { ports, memberStatus } = this.options
    for (;;) {
      await nextTurn(ports.scheduler)
      if (memberStatus.halted) throw stopping()
      const untilMs = ports.clock.monotonicMs() + sliceMs
      do {
        const step = work.next()
        if (step.done === true) return step.value
      } while (ports.clock.monotonicMs() < untilMs)
    }
  }
}

export function stopping(): NitroError {
  return new NitroError('Closed', 'the node is stopping', { executed: 'no', retryable: true })
}
