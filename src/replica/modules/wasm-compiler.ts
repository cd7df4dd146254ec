/**
 * Compiles deployed WebAssembly modules without blocking the member. Validation and instantiation run in time slices,
 * and the JavaScript engine compiles in the background.
 */
import { NitroError, equalBytes, isNitroError, systemWasm } from '../../../base/index.ts'
import type { Machine } from '../../../execution/index.ts'
import { checked, hostFailed, started } from '../../../execution/wasm/index.ts'
import type { CheckedModule, Runnable, Sliced } from '../../../execution/wasm/index.ts'
import { nextTurn } from '../../waiting/index.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import { KnownTypes } from './known-types.ts'

const sliceMs = 5

/** A module that has passed validation. */
export type ValidModule = {
  /** Its bytes for storage. */
  readonly module: Uint8Array
  readonly methods: readonly string[]
  readonly warnings?: readonly string[]
}

export interface CompilerOptions {
  readonly ports: Pick<ReplicaPorts, 'clock' | 'logger' | 'scheduler' | 'wasm'>
  readonly memberStatus: { readonly halted: boolean }
}

export class WasmCompiler {
  private readonly options: CompilerOptions
  private readonly types = new KnownTypes()
  /** Caches the module that was validated last, since it will most likely be the next one committed. */
  private cached:
    | { readonly module: Uint8Array; readonly initializeFuel: number | undefined; readonly runnable: Runnable }
    | undefined

  constructor(options: CompilerOptions) {
    this.options = options
  }

  /** Throws like {@link compile}, and `LimitExceeded`. */
  async validate(bytes: Uint8Array, initializeFuel: number | undefined): Promise<ValidModule> {
    const found = await this.inSlices(checked(bytes))
    this.types.add(found)
    const warnings: string[] = []
    const runnable = await this.instantiate(found, initializeFuel, (warning) => warnings.push(warning))
    const module = found.module.stripped()
    this.cached = { module, initializeFuel, runnable }
    return { module, methods: found.methods, ...(warnings.length === 0 ? {} : { warnings }) }
  }

  /** Compiles a module of the state, and hands it to the machine. Throws `HostFailed`, `Closed`. */
  async provide({ modules }: Machine, version: Machine['modules']['unprepared'][number]): Promise<void> {
    const { name: program, origin, initializeFuel } = version
    const runnable = await this.compile(modules.versions.moduleOf(version), initializeFuel).catch((error: unknown) => {
      if (!isNitroError(error, 'InvalidModule')) throw error
      this.options.ports.logger.warn({ program, version: origin, reason: error.message }, 'a stored module is invalid')
      return null
    })
    modules.provide(version, runnable)
  }

  /** Throws `InvalidModule`, `HostFailed`, `Closed`. */
  async compile(module: Uint8Array, initializeFuel: number | undefined): Promise<Runnable> {
    const { cached } = this
    if (cached === undefined || cached.initializeFuel !== initializeFuel || !equalBytes(cached.module, module))
      return this.instantiate(await this.inSlices(checked(module)), initializeFuel)
    this.cached = undefined
    return cached.runnable
  }

  private async instantiate(
    module: CheckedModule,
    initializeFuel: number | undefined,
    warn?: (warning: string) => void,
  ): Promise<Runnable> {
    const wasm = this.options.ports.wasm ?? systemWasm()
    if (wasm === undefined) throw hostFailed('it has no WebAssembly')
    const compiled = await wasm.compile(module.code).catch((error: unknown) => Promise.reject(hostFailed(error)))
    return this.inSlices(started(wasm, compiled, module, initializeFuel, warn))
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
