/**
 * Runs the methods of a deployed WebAssembly module. Each call is one atomic transaction, and has the same result on
 * every member.
 */
import { ByteWriter, NitroError, encodeValueTo, isNitroError } from '../../base/index.ts'
import type { Wasm } from '../../base/index.ts'
import { errorResult, okStatus } from '../format/result.ts'
import type { Runnable, RunContext } from '../modules/runnable.ts'
import { committed, programError } from '../user-programs/user-programs.ts'
import type { ViewTimes } from '../user-programs/transaction.ts'
import { ScopedState, ProgramScope } from './scoped-state.ts'
import { Call, Host } from './host.ts'
import { Instance, CallAbort } from './instance.ts'
import type { Sections } from './sections.ts'

export class ModuleProgram implements Runnable {
  readonly instance: Instance
  spent = 0
  failure: string | undefined
  private readonly host = new Host()
  /** Reused only for numeric results, since it would otherwise hold on to the memory of the largest result. */
  private readonly numbers = new ByteWriter(16)
  private readonly methods: ReadonlyMap<string, () => unknown>
  private context: RunContext | undefined
  private scope: ProgramScope | undefined

  /** Throws `HostFailed`. */
  constructor(wasm: Wasm, compiled: object, module: Sections, methods: readonly string[]) {
    const instance = new Instance(wasm, compiled, { nitro: this.host.functions }, module)
    this.instance = instance
    this.host.instance = instance
    this.methods = new Map(methods.map((name) => [name, instance.exported(name)]))
  }

  run(
    context: RunContext,
    method: string,
    args: Uint8Array,
    times: ViewTimes,
    isQuery: boolean,
    fuel?: number,
  ): Uint8Array | undefined {
    const { host, instance } = this
    const run = this.methods.get(method)
    if (run === undefined) return undefined
    if (context !== this.context || this.scope === undefined) {
      this.context = context
      this.scope = new ProgramScope(context.name, context.base)
      host.print = context.print
    }
    const state = new ScopedState(this.scope, times, isQuery)
    const call = new Call(state, args)
    host.current = call
    let result: Uint8Array
    this.failure = undefined
    try {
      instance.run(run, fuel)
      result = this.resultOf(call, context.base.limits.resultBytes)
    } catch (thrown) {
      if (!(thrown instanceof CallAbort || isNitroError(thrown)) || isNitroError(thrown, 'HostFailed')) throw thrown
      this.failure = thrown.code
      result = programError(context.name, method, thrown.code, thrown instanceof CallAbort ? thrown.details : null)
    } finally {
      host.current = undefined
      instance.restore()
      this.spent = instance.spent
    }
    state.view.close()
    return this.failure === undefined && state.changes > 0 ? committed(state.view, result) : result
  }

  private resultOf({ result }: Call, limit: number): Uint8Array {
    const writer = typeof result === 'number' ? this.numbers : new ByteWriter(64)
    writer.clear()
    writer.u8(okStatus)
    encodeValueTo(writer, result)
    if (writer.length <= limit) return writer.take()
    this.failure = 'RequestTooLarge'
    return errorResult(new NitroError('RequestTooLarge', '', { details: { bytes: writer.length, limit } }))
  }
}
