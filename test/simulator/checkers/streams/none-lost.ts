/**
 * Checks "no event is lost": an acknowledged stream event is in the log under its sequence, and stays for as long as
 * retention requires. Readers receive every retained event, and no consumer group moves past an event that it has not
 * finished.
 */
import { retriedGroup } from '../../../../execution/index.ts'
import type { StreamPlace } from '../../../../execution/index.ts'
import type { Checker, FinishedRun, Report } from '../checker.ts'
import type { Fact } from '../facts.ts'
import type { AppendBegan, EventRead } from './facts.ts'
import type { HandledEvents } from './handled-events.ts'
import type { LoggedStream, Retention, StreamListener, StreamLog } from './log.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/** A producer, reader or group has seen an event under this sequence. */
interface Claim {
  readonly who: string
  readonly stream: string
  readonly sequence: number
  readonly label: number
  /** With an id, the event may be that of an earlier append. */
  readonly id?: string | undefined
}

interface Reader {
  readonly stream: string
  next: number
  /** The highest sequence that was acknowledged when it began. */
  readonly known: number
}

/** Compares producers, readers and groups with the log. */
export class NoneLost implements Checker, StreamListener {
  readonly property = 'no event is lost'
  /** By the label of their last events. */
  private readonly appends = new Map<number, AppendBegan>()
  private readonly acknowledged = new Map<string, number>()
  private readonly readers = new Map<number, Reader>()
  /** Checked at the end, because a node may respond from an entry that it never finishes applying. */
  private readonly claims: Claim[] = []
  private readonly skipped: {
    readonly stream: string
    readonly next: number
    readonly end: number
    readonly what: string
  }[] = []
  private readonly log: StreamLog
  private readonly handled: HandledEvents
  private readonly report: Report
  private readonly exempt: Exempt

  constructor(log: StreamLog, handled: HandledEvents, report: Report, exempt: Exempt) {
    this.log = log
    this.handled = handled
    this.report = report
    this.exempt = exempt
  }

  told(fact: Fact): void {
    switch (fact.kind) {
      case 'append began':
        this.appends.set(fact.labels.at(-1) ?? 0, fact)
        break
      case 'append ended':
        if ('sequence' in fact.outcome) this.acknowledge(fact.label, fact.outcome.sequence)
        break
      case 'event begun':
        this.claims.push({ ...fact, who: `the group ${fact.group}` })
        break
      case 'reading began': {
        const { reader, stream, from } = fact
        this.readers.set(reader, { stream, next: from, known: this.acknowledged.get(stream) ?? 0 })
        break
      }
      case 'event read':
        this.read(fact)
        break
      case 'reading ended':
        this.passes(fact.reader, (this.readers.get(fact.reader)?.known ?? 0) + 1)
        break
      default:
    }
  }

  private acknowledge(label: number, sequence: number): void {
    const { stream = '', id } = this.appends.get(label) ?? {}
    this.claims.push({ who: 'a producer', stream, sequence, label, id })
    this.acknowledged.set(stream, Math.max(sequence, this.acknowledged.get(stream) ?? 0))
  }

  private read({ reader: number, sequence, label }: EventRead): void {
    const reader = this.readers.get(number)
    if (reader === undefined) return
    const { stream, next } = reader
    this.claims.push({ who: `reader ${number}`, stream, sequence, label })
    if (sequence < next) this.report(`reader ${number} of ${stream} got ${sequence} in place of ${next}`)
    this.passes(number, sequence)
    reader.next = sequence + 1
  }

  /** Records that a reader has skipped to `end`. That is correct only for retries, and events that retention has dropped. */
  private passes(number: number, end: number): void {
    const reader = this.readers.get(number)
    if (reader === undefined || end <= reader.next) return
    const { stream, next } = reader
    this.skipped.push({ stream, next, end, what: `reader ${number} of ${stream} missed ${next} to ${end - 1}` })
  }

  settled(): void {
    for (const { stream, next, end, what } of this.skipped.splice(0)) {
      const { first = 1, events } = this.log.streams.get(stream) ?? {}
      let last = end - 1
      while (events?.get(last)?.retriedFor !== undefined) last--
      if (last < next) continue
      if (last >= first) this.report(what)
      else this.exempt('no event is lost: a reader has skipped what retention had dropped')
    }
  }

  shrunk({ name, next }: LoggedStream, before: number): void {
    this.report(`${name} had ${before - 1} events, and has ${next - 1}`)
  }

  dropped(stream: LoggedStream, before: number, retention: Retention): void {
    const { name, first, events } = stream
    const { bytes, retainBytes, retainMs, logTime, isDefault } = retention
    if (isDefault) for (let sequence = before; sequence < first; sequence++) this.checkUnneeded(stream, sequence)
    const ageMs = logTime - (events.get(first - 1)?.logTime ?? logTime)
    if (bytes >= retainBytes || ageMs > retainMs) return
    const kept = `it keeps ${retainBytes} bytes for ${retainMs} ms`
    this.report(`${name} dropped ${before} to ${first - 1} after ${ageMs} ms, and has ${bytes} bytes left; ${kept}`)
  }

  /** The workload settles dead letters only by retrying them, so each that is dropped must have its copy. */
  private checkUnneeded({ name, events, groups }: LoggedStream, sequence: number): void {
    const event = events.get(sequence)
    if (event === undefined) return
    const [origin = '', failed] = name.split('.dead.')
    const copies = [...(this.log.streams.get(origin)?.events.values() ?? [])]
    if (failed === undefined) {
      for (const [group, { isPast }] of groups)
        if (!isPast(event))
          this.report(`a default limit dropped event ${sequence} of ${name} before ${group} had handled it`)
    } else if (!copies.some(({ label, retriedFor }) => label === event.label && retriedFor === failed))
      this.report(`a default limit dropped the dead letter ${sequence} of ${name}, which nobody has retried`)
  }

  moved({ name, events }: LoggedStream, group: string, partition: number, from: StreamPlace, to: StreamPlace): void {
    if (group === retriedGroup) return
    for (let sequence = from.next; sequence < to.next; sequence++) {
      if (events.get(sequence)?.partition !== partition) continue
      if (this.handled.isDone({ stream: name, group, sequence })) continue
      this.report(`${group} has moved past event ${sequence} of ${name}, which is neither handled nor buried`)
    }
  }

  finished({ finals }: FinishedRun): void {
    if (!this.log.whole) return
    if (finals !== undefined) this.settled()
    for (const { who, stream, sequence, label, id } of this.claims) {
      const { first = 1, next = 1, events } = this.log.streams.get(stream) ?? {}
      const event = events?.get(sequence)
      if (event === undefined && sequence < first && this.exempt('no event is lost: retention has dropped it unseen'))
        continue
      // If the cluster has not healed, it may be that no node has finished applying the last entry.
      const isUnfinished = event === undefined && sequence >= next && finals === undefined
      if (isUnfinished && this.exempt('no event is lost: no node has finished the entry')) continue
      if (event?.label === label || (id !== undefined && event?.id?.split('\0')[0] === id)) continue
      const there = event === undefined ? 'nothing' : `#${event.label}`
      this.report(`${who} was told that #${label} is event ${sequence} of ${stream}; the log has ${there} there`)
    }
  }
}
