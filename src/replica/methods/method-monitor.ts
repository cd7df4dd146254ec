/** Times the methods and queries of programs in code, and logs the errors that they throw. */
import { okStatus } from '../../../execution/index.ts'
import type { CallObserver, MethodCall, RunOutcome } from '../../../execution/index.ts'
import type { ReplicaPorts } from '../ports/ports.ts'
import type { MethodCounts } from './method-counts.ts'

/** Callers decide how often a method throws, so each method may log only so many errors in a period. */
const linesPerPeriod = 10
const periodMs = 10_000

type Run = Pick<MethodCall, 'program' | 'version' | 'method'> & Partial<MethodCall>

export class MethodMonitor implements CallObserver {
  private readonly ports: Pick<ReplicaPorts, 'clock' | 'logger'>
  private readonly counts: MethodCounts
  private beganMs = 0
  private periodEndMs = -Infinity
  /** The errors in this period, by program and method. */
  private readonly errors = new Map<string, number>()

  constructor(ports: Pick<ReplicaPorts, 'clock' | 'logger'>, counts: MethodCounts) {
    this.ports = ports
    this.counts = counts
  }

  began(): void {
    this.beganMs = this.ports.clock.monotonicMs()
  }

  ended({ program, version, method, index }: Run, { result, thrown }: RunOutcome): void {
    const nowMs = this.ports.clock.monotonicMs()
    this.counts.add(program, method, nowMs - this.beganMs, result[0] !== okStatus)
    if (thrown === undefined || !this.mayLog(`${program} ${method}`, nowMs)) return
    const fields = { program, version, method, index, reason: thrown.message, stack: thrown.frames.join('\n') }
    this.ports.logger.warn(fields, index === undefined ? 'a query threw an error' : 'a method threw an error')
  }

  /** A run that was interrupted counts as a failed call of its own, so that its time shows. */
  interrupted({ program, method }: Pick<Run, 'program' | 'method'>): void {
    this.counts.add(program, method, this.ports.clock.monotonicMs() - this.beganMs, true)
  }

  queryBegan(): void {
    this.began()
  }

  queryEnded(query: Run, outcome: RunOutcome): void {
    this.ended(query, outcome)
  }

  private mayLog(name: string, nowMs: number): boolean {
    if (nowMs >= this.periodEndMs) {
      this.periodEndMs = nowMs + periodMs
      this.errors.clear()
    }
    const errors = (this.errors.get(name) ?? 0) + 1
    this.errors.set(name, errors)
    return errors <= linesPerPeriod
  }
}
