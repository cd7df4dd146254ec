/** Counts the outcomes of stream appends, reads and consumer groups in the simulator's coverage table. */
import type { StreamPlace } from '../../../execution/index.ts'
import type { Picture } from '../checkers/checker.ts'
import type { Fact } from '../checkers/facts.ts'
import { effectKey } from '../checkers/streams/facts.ts'
import type { AppendEnded } from '../checkers/streams/facts.ts'
import type { LoggedEvent, LoggedStream, StreamListener, StreamLog } from '../checkers/streams/log.ts'
import type { Coverage } from './coverage.ts'

export class StreamCoverage implements Picture, StreamListener {
  private readonly log: StreamLog
  private readonly coverage: Coverage
  /** The stream of each append, by its last label. */
  private readonly streams = new Map<number, string>()
  private readonly ids = new Set<string>()
  private readonly begun = new Set<string>()
  private readonly handled = new Set<string>()

  constructor(log: StreamLog, coverage: Coverage) {
    this.log = log
    this.coverage = coverage
  }

  told(fact: Fact): void {
    const { coverage } = this
    switch (fact.kind) {
      case 'append began':
        this.streams.set(fact.labels.at(-1) ?? 0, fact.stream)
        break
      case 'append ended':
        this.answered(fact)
        break
      case 'event read':
        coverage.hit('stream: event read')
        break
      case 'event begun':
        if (this.handled.has(effectKey(fact))) coverage.hit('group: handled event came again')
        else if (this.begun.has(effectKey(fact))) coverage.hit('group: event tried again')
        this.begun.add(effectKey(fact))
        break
      case 'event handled':
        coverage.hit(fact.hasEffect ? 'group: handled with a transaction' : 'group: handled')
        this.handled.add(effectKey(fact))
        break
      default:
    }
  }

  private answered({ label, outcome }: AppendEnded): void {
    const { coverage, log, streams } = this
    if ('executed' in outcome) {
      return coverage.hit(outcome.executed === 'no' ? 'stream: surely not appended' : 'stream: outcome unknown')
    }
    if (outcome.sequence === 0) return coverage.hit('stream: event delayed')
    const there = log.streams.get(streams.get(label) ?? '')?.events.get(outcome.sequence)?.label ?? label
    coverage.hit(there === label ? 'stream: appended' : 'stream: id was known')
  }

  appended(_stream: LoggedStream, { id, buried }: LoggedEvent): void {
    if (buried !== 0) this.coverage.hit('group: dead letter')
    else if (id !== undefined && this.ids.has(id)) this.coverage.hit('stream: id was forgotten')
    else if (id !== undefined) this.ids.add(id)
  }

  dropped(): void {
    this.coverage.hit('stream: events dropped by retention')
  }

  moved({ name, first, events }: LoggedStream, group: string, partition: number, from: StreamPlace): void {
    for (let sequence = from.next; sequence < first; sequence++) {
      if (events.get(sequence)?.partition !== partition) continue
      if (this.begun.has(effectKey({ stream: name, group, sequence }))) continue
      return this.coverage.hit('group: overtaken by retention')
    }
  }
}
