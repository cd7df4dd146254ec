/**
 * Runs deployed WebAssembly programs in the state machine: selects the version for each call, and tracks which modules
 * are compiled.
 *
 * Preparing a module takes too long to do while applying an entry. The node therefore compiles the versions listed in
 * `unprepared` in the background and passes them to `provide`. It starts no entry and answers no query while `lateFor`
 * is true. With the option `modules`, the machine instead prepares a module itself at its first call.
 */
import { NitroError, assert, isNitroError } from '../../base/index.ts'
import { moduleLimits } from '../format/module-codec.ts'
import { errorResult } from '../format/result.ts'
import { prices } from '../fuel/prices.ts'
import type { Settings } from '../space/settings.ts'
import type { ViewBase, ViewTimes } from '../user-programs/transaction.ts'
import { unknownMethod } from '../user-programs/user-programs.ts'
import type { RunContext, Runnable } from './runnable.ts'
import { Versions } from './versions.ts'
import type { Version } from './versions.ts'

/** Observes calls while they execute. It must not throw or call back into the machine. */
export interface ModuleWatcher {
  /** Called for each command addressed to the program, even if it is deferred. */
  seen(name: string): void
  began(): void
  ended(name: string, fuel: number, failure: string | undefined, isQuery: boolean, method: string): void
}

/** The options of a machine for deployed programs. */
export interface ModuleOptions {
  /** Compiles a module synchronously, and runs its `_initialize` if it is given fuel. Throws `InvalidModule`, `HostFailed`. */
  readonly modules?: ((module: Uint8Array, initializeFuel?: number) => Runnable) | undefined
  /** Receives the output of deployed programs after each call. Its exceptions are ignored. */
  readonly print?: ((text: string, program: string) => void) | undefined
}

/**
 * The result of a deferred call. Its session sequence number is not consumed, so the client can resend the same
 * command.
 */
const deferredResult = errorResult(new NitroError('Overloaded', ''))

/** The failures in which the engine unwinds a call. */
export const crashes: ReadonlySet<string | undefined> = new Set(['Trap', 'TooDeep', 'OutOfBounds'])

export class Modules {
  readonly versions: Versions
  watcher: ModuleWatcher | undefined
  /** Whether a module has run since this was last set to false. */
  hasRun = false
  /** What commands have spent since billing last reset this. */
  fuelOfCalls = 0
  /** Whether a program defined in JavaScript has this name. Such a program takes precedence. */
  isInCode = (_name: string): boolean => false
  private readonly base: ViewBase
  private readonly settings: Settings
  private readonly options: ModuleOptions
  /** By module id; null for an invalid module. */
  private readonly prepared = new Map<number, Runnable | null>()
  private readonly contexts = new Map<string, RunContext>()
  /** The fuel that each program has spent in the entry of this index. */
  private readonly spent = new Map<string, number>()
  private spentIndex = 0
  /**
   * Buffered during a call, because the `print` callback might query the same instance and so change the result on one
   * member.
   */
  private readonly printed: (readonly [text: string, program: string])[] = []
  private waiting: readonly Version[] = []
  private changesSeen = 0

  constructor(base: ViewBase, settings: Settings, options: ModuleOptions) {
    this.base = base
    this.settings = settings
    this.options = options
    this.versions = new Versions(base.state)
  }

  get count(): number {
    return this.versions.byName.size
  }

  /** The fuel for `_initialize` of a module that is deployed now; undefined before flag 11. */
  get initializeFuel(): number | undefined {
    return this.base.state.hasProgramsFlag() ? this.settings.values.moduleFuel : undefined
  }

  /** Whether a call of this name goes to a module, or will soon. */
  has(name: string): boolean {
    return this.count > 0 && this.versions.byName.has(name) && !this.isInCode(name)
  }

  /** The first log time after this one at which a version becomes active. */
  nextSwitch(logTime: number): number {
    let next = Infinity
    for (const versions of this.versions.byName.values()) {
      const { fromMs } = versions.at(-1) as Version
      if (fromMs > logTime && fromMs < next) next = fromMs
    }
    return next
  }

  /** The versions whose modules are not ready, the earliest first. */
  get unprepared(): readonly Version[] {
    if (this.changesSeen !== this.versions.changes) this.refreshPrepared()
    return this.waiting
  }

  /** Whether a module that could be called at this log time is still unprepared. */
  lateFor(logTime: number): boolean {
    return (this.unprepared[0]?.fromMs ?? Infinity) <= logTime
  }

  /** Supplies the compiled module of a version, or null if the module is invalid. */
  provide({ id }: Version, runnable: Runnable | null): void {
    this.prepared.set(id, runnable)
    this.refreshPrepared()
  }

  /** Drops compiled modules that no version needs, and recomputes the unprepared versions. */
  private refreshPrepared(): void {
    const { byName, changes } = this.versions
    const all = [...byName.values()].flat()
    for (const id of this.prepared.keys()) if (!all.some((one) => one.id === id)) this.prepared.delete(id)
    for (const name of this.contexts.keys()) if (!byName.has(name)) this.contexts.delete(name)
    this.waiting = all.filter(({ id }) => !this.prepared.has(id)).sort((a, b) => a.fromMs - b.fromMs)
    this.changesSeen = changes
  }

  /**
   * Returns `Overloaded` if the program has used up its fuel for this entry, which bounds how long its calls delay
   * later commands. A call that is admitted gets all of `moduleFuel`, even if that is more than is left. Must be called
   * before the command's session admits it.
   */
  admit(name: string, index: number): Uint8Array | undefined {
    if (!this.has(name)) return undefined
    this.watcher?.seen(name)
    if (index !== this.spentIndex) this.spent.clear()
    this.spentIndex = index
    return (this.spent.get(name) ?? 0) < moduleLimits.entryFuel ? undefined : deferredResult
  }

  /**
   * The result of a call; undefined if no module of this name is active. `isInLog`: its fuel counts, as that of a command
   * or a verified read does. Throws `HostFailed`, `StateDamaged`.
   */
  run(
    name: string,
    method: string,
    args: Uint8Array,
    times: ViewTimes,
    isQuery: boolean,
    isInLog = !isQuery,
  ): Uint8Array | undefined {
    const version = this.has(name) ? this.versions.inForce(name, times.logTime) : undefined
    if (version === undefined) return undefined
    const runnable = this.runnableOf(version)
    if (runnable === null) return errorResult(new NitroError('InvalidModule', '', { details: { program: name } }))
    this.hasRun = true
    this.watcher?.began()
    const result = runnable.run(this.contextOf(name), method, args, times, isQuery, this.settings.values.moduleFuel)
    if (result === undefined) return unknownMethod(name, method)
    if (isInLog) this.spent.set(name, (this.spent.get(name) ?? 0) + runnable.spent)
    if (isInLog)
      this.fuelOfCalls += runnable.spent + (crashes.has(runnable.failure) ? prices.moduleCrash : prices.moduleCall)
    this.watcher?.ended(name, runnable.spent, runnable.failure, isQuery, method)
    if (this.printed.length > 0) this.flushPrinted()
    return result
  }

  private flushPrinted(): void {
    for (const [text, program] of this.printed.splice(0)) {
      try {
        this.options.print?.(text, program)
      } catch {
        // A failure of one member's callback must not change the result.
      }
    }
  }

  private runnableOf(version: Version): Runnable | null {
    const known = this.prepared.get(version.id)
    if (known !== undefined) return known
    const make = this.options.modules
    assert(make !== undefined, 'a machine that meets deployed programs has the option modules, or is given them')
    let runnable: Runnable | null = null
    try {
      runnable = make(this.versions.moduleOf(version), version.initializeFuel)
    } catch (error) {
      if (!isNitroError(error, 'InvalidModule')) throw error
    }
    this.provide(version, runnable)
    return runnable
  }

  private contextOf(name: string): RunContext {
    let context = this.contexts.get(name)
    if (context !== undefined) return context
    const print = this.options.print && ((text: string): void => void this.printed.push([text, name]))
    context = { name, base: this.base, print }
    this.contexts.set(name, context)
    return context
  }
}
