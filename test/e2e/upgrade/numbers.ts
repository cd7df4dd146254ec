/** Checks that a watch sees a writer's increasing numbers in order and without gaps, for the `upgrade` scenario. */
import { setTimeout as delay } from 'node:timers/promises'
import type { ReportViolation } from './messages.ts'

const hangTimeoutMs = 60_000

/** The numbers that one watch has seen. A number may appear twice if its write was repeated. */
export class SequenceChecker {
  count = 0
  repeated = 0
  private last = 0
  private readonly name: string
  private readonly wrong: ReportViolation

  constructor(name: string, wrong: ReportViolation) {
    this.name = name
    this.wrong = wrong
  }

  add(number: number): void {
    this.count++
    if (number === this.last) this.repeated++
    else if (number !== this.last + 1) this.wrong('watches', `${this.name} saw ${number} after ${this.last}`)
    this.last = number
  }

  /** Waits until it has seen this number. */
  async reach(number: number): Promise<void> {
    const endMs = performance.now() + hangTimeoutMs
    while (this.last < number && performance.now() < endMs) await delay(50)
    if (this.last !== number) this.wrong('watches', `${this.name} ends at ${this.last}, and ${number} was written`)
  }
}
