/** Checks "a dead letter is retried once, for its group": no letter is appended again twice, and no other group gets it. */
import type { Checker, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'
import type { EventDelivery } from './facts.ts'
import type { LoggedEvent, LoggedStream, StreamListener, StreamLog } from './log.ts'

export class RetriedOnce implements Checker, StreamListener {
  readonly property = 'dead letters are retried once, for their group'
  private readonly begun: EventDelivery[] = []
  private readonly log: StreamLog
  private readonly report: Report

  constructor(log: StreamLog, report: Report) {
    this.log = log
    this.report = report
  }

  told(fact: Fact): void {
    if (fact.kind === 'event begun') this.begun.push(fact)
  }

  appended({ name, events }: LoggedStream, { label, retriedFor }: LoggedEvent): void {
    if (retriedFor === undefined) return
    const letters = [...(this.log.streams.get(`${name}.dead.${retriedFor}`)?.events.values() ?? [])]
    const buried = letters.filter((one) => one.label === label).length
    const retried = [...events.values()].filter((one) => one.label === label && one.retriedFor === retriedFor).length
    if (retried > buried)
      this.report(`${retriedFor} has buried #${label} ${buried} times, and ${name} has ${retried} retries`)
  }

  finished(): void {
    for (const { stream, group, sequence } of this.begun) {
      const { retriedFor = group } = this.log.streams.get(stream)?.events.get(sequence) ?? {}
      if (retriedFor !== group) this.report(`${group} got event ${sequence} of ${stream}, a retry for ${retriedFor}`)
    }
  }
}
