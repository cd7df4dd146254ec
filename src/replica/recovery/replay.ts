/**
 * Applies the rest of a surviving member's log to its state, without consensus. No other member can confirm the outcome,
 * so everything that may differ from the old cluster's outcome is refused or reported.
 */
import { NitroError } from '../../../base/index.ts'
import type { Entry } from '../../../consensus/index.ts'
import { decodeResult } from '../../../execution/index.ts'
import type { Answer, CallControl, CallObserver, CallOutcome, Machine, MethodCall } from '../../../execution/index.ts'
import type { StateDirectory } from '../../disk/index.ts'
import { recover } from '../commands/recover.ts'
import { hasSkipped, isSamePlace } from '../interruptions/report.ts'
import type { Report } from '../interruptions/report.ts'
import type { WasmCompiler } from '../modules/index.ts'
import { Interruption } from '../ports/interrupter.ts'
import type { CallJournal } from '../data/call-journal.ts'
import type { SurvivorOptions, SurvivorPorts } from './options.ts'

export interface ReplayParts {
  readonly machine: Machine
  readonly state: StateDirectory
  /** Undefined without programs. */
  readonly journal: CallJournal | undefined
  /** The calls that the old cluster has skipped. */
  readonly report: Report
  /** Applies an entry that holds no commands. */
  readonly configure: (machine: Machine, entry: Entry) => void
}

const flushBytes = 4 << 20
const limitCodes: ReadonlySet<string> = new Set(['KeyTooLarge', 'ValueTooLarge', 'RequestTooLarge', 'LimitExceeded'])

export class Replay implements CallControl, CallObserver {
  private readonly parts: ReplayParts
  private readonly options: SurvivorOptions
  private readonly ports: SurvivorPorts
  private readonly interrupted: MethodCall[] = []
  private changedCalls = 0
  private refusedByLimits = 0
  private compiler: WasmCompiler | undefined

  constructor(parts: ReplayParts, options: SurvivorOptions, ports: SurvivorPorts) {
    this.parts = parts
    this.options = options
    this.ports = ports
    parts.machine.controlCalls(this)
    parts.machine.observeCalls([this])
  }

  /** Applies the entries, and writes the state. Throws `ReplayRefused`, `UnsupportedVersion`, `StateDamaged`. */
  async run(entries: readonly Entry[]): Promise<void> {
    const { configure, machine } = this.parts
    for (const entry of entries) {
      if (entry.type !== 'normal') configure(machine, entry)
      else if (entry.data.length === 0) machine.skipEntry(entry.index, entry.term)
      else await this.applyCommands(entry)
      if (machine.overlayBytes >= flushBytes) await this.flush()
    }
    await this.flush()
  }

  /** What an operator must know of the replay. */
  get warnings(): readonly string[] {
    const { changedCalls, interrupted, refusedByLimits } = this
    return [
      ...interrupted.map(
        (call) => `${nameOf(call)} was skipped, because it did not end; if it is only slow, raise --call-timeout-ms`,
      ),
      changedCalls > 0 && `${changedCalls} calls may have had another outcome in the old cluster`,
      refusedByLimits > 0 &&
        `${refusedByLimits} commands of the log exceed a limit; if the members were opened with limits, give the same to recoverCluster`,
    ].filter((warning) => warning !== false)
  }

  private async applyCommands({ index, term, data }: Entry): Promise<void> {
    const { machine } = this.parts
    await this.compileModules()
    machine.startEntry(index, term, data)
    while (!(await this.runCommands()));
    machine.finishEntry()
  }

  /** Runs the remaining commands of the entry. Resolves with false if a call was interrupted. */
  private runCommands(): Promise<boolean> {
    const { machine } = this.parts
    const { interrupter } = this.ports
    return new Promise((resolve, reject) => {
      const work = (): void => {
        while (machine.step(this.answered));
        resolve(true)
      }
      if (interrupter === undefined || !machine.hasProgramsInCode) return work()
      interrupter.run(work, (error) => {
        if (!(error instanceof Interruption) || machine.interruptedCall === undefined) return reject(error)
        this.interrupted.push(machine.interruptedCall)
        // This must not wait for a promise: those that the call left behind run first, and have no limit until it has ended.
        recover(machine, interrupter, reject)
        interrupter.run(() => resolve(false), reject)
      })
    })
  }

  private readonly answered = (_position: number, answer: Answer): void => {
    if (typeof answer === 'number') return
    const result = decodeResult(answer)
    if (!result.ok && limitCodes.has(result.error.code)) this.refusedByLimits++
  }

  private async compileModules(): Promise<void> {
    const { machine } = this.parts
    const { ports } = this
    const { loadModules = () => import('../modules/index.ts') } = ports
    for (const version of machine.modules.unprepared.slice()) {
      this.compiler ??= new (await loadModules()).WasmCompiler({ ports, memberStatus: { halted: false } })
      await this.compiler.provide(machine, version)
    }
  }

  private async flush(): Promise<void> {
    const { machine, state } = this.parts
    const flush = machine.seal()
    if (flush === undefined) return
    await state.write(flush.changes)
    machine.flushed(flush)
  }

  isSkipped(call: MethodCall): boolean {
    return hasSkipped(this.parts.report, call) || isSamePlace(this.interrupted.at(-1), call)
  }

  limit<T>(run: () => T): T {
    const { interrupter } = this.ports
    return interrupter === undefined ? run() : interrupter.limit(run, this.options.callTimeoutMs)
  }

  /** Throws `ReplayRefused` if the call's outcome differs from the member's record, or its code has changed and it has none. */
  ended(call: MethodCall, { digest }: CallOutcome): void {
    const { journal } = this.parts
    if (journal === undefined || this.isSkipped(call)) return
    const recorded = journal.digestOf(call)
    if (recorded === undefined ? !journal.isEdited(call) : recorded === digest) return
    this.changedCalls++
    if (this.options.acceptChangedResults) return
    const message =
      `${nameOf(call)} may not give its earlier result: its code has changed under the same version, or it is not ` +
      'deterministic. Give the programs that the member ran, or add --accept-changed-results'
    throw new NitroError('ReplayRefused', message, { details: { ...call } })
  }
}

function nameOf({ program, method, index }: MethodCall): string {
  return `the call of ${program}.${method} in entry ${index}`
}
