/** Counts the outcomes of calls between apps in the simulator's coverage table. */
import type { Picture } from '../checkers/checker.ts'
import type { Fact } from '../checkers/facts.ts'
import type { CallBegan } from '../checkers/services/facts.ts'
import type { Coverage } from './coverage.ts'

export class ServiceCoverage implements Picture {
  private readonly coverage: Coverage
  private readonly calls = new Map<string, CallBegan>()
  /** The instances that have handled each call, or each key. */
  private readonly seenOn = new Map<string, string>()
  private readonly answers = new Map<string, string>()
  private isQuiet = false

  constructor(coverage: Coverage) {
    this.coverage = coverage
  }

  told(fact: Fact): void {
    switch (fact.kind) {
      case 'call began':
        this.calls.set(fact.call, fact)
        break
      case 'call seen':
        this.seen(fact.call, fact.instance)
        break
      case 'call ended': {
        const { call, outcome } = fact
        const isStream = this.calls.get(call)?.what.endsWith('.count') === true
        if (outcome.how === 'answered') this.answered(call, outcome.answer, isStream)
        else {
          this.coverage.hit(outcome.executed === 'no' ? 'service: surely not executed' : 'service: outcome unknown')
          if (isStream && this.seenOn.has(call)) this.coverage.hit('service: stream broke off')
        }
        break
      }
      case 'instances listed':
        if (!fact.isLive) this.coverage.hit('service: registry out of reach')
        break
      case 'only restarts':
        this.isQuiet = fact.begins
        break
      default:
    }
  }

  private seen(call: string, instance: string): void {
    const { key, mayRunTwice } = this.calls.get(call) ?? {}
    const other = this.seenOn.get(key ?? call)
    if (key === undefined && mayRunTwice === true && other !== undefined) {
      this.coverage.hit('service: idempotent call ran twice')
    }
    this.seenOn.set(key ?? call, instance)
  }

  private answered(call: string, answer: string, isStream: boolean): void {
    this.coverage.hit(isStream ? 'service: stream ended' : 'service: answered')
    if (this.isQuiet) this.coverage.hit('service: answered amid a rolling restart')
    const key = this.calls.get(call)?.key
    if (key === undefined) return
    if (this.answers.get(key) === answer) this.coverage.hit('service: keyed call answered again')
    this.answers.set(key, answer)
  }
}
