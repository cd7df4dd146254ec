/** Exchanges reports of interrupted calls with the peers. Nothing is sent in a cluster that has had no such call. */
import { capabilities } from '../../../base/index.ts'
import { frameKinds } from '../../wire/index.ts'
import type { Peers } from '../members/peers.ts'
import { decodeReport, emptyReport, encodeReport } from './report.ts'
import type { Report } from './report.ts'

export class ReportExchange {
  private readonly peers: Peers
  private readonly received = new Map<number, Report>()
  private readonly sent = new Map<number, Report>()

  constructor(peers: Peers) {
    this.peers = peers
  }

  get isEmpty(): boolean {
    return this.received.size === 0
  }

  /** A peer's latest report on its current link. */
  of(id: number): Report {
    return this.received.get(id) ?? emptyReport
  }

  /** Throws `MalformedFrame`. */
  receive(from: number, payload: Uint8Array): void {
    const report = decodeReport(payload)
    // The peer may have lost this member's report together with a link.
    if (!this.received.has(from)) this.sent.delete(from)
    this.received.set(from, report)
  }

  linkLost(id: number): void {
    this.received.delete(id)
    this.sent.delete(id)
  }

  /** Sends this member's report to a peer, if it tells that peer something new. */
  update(to: number, own: Report): void {
    const sent = this.sent.get(to) ?? emptyReport
    const awaited = this.of(to).blocked?.index ?? Infinity
    const hasPassed = sent.appliedIndex < awaited && awaited <= own.appliedIndex
    if (!hasPassed && sent.blocked === own.blocked && sent.skipped === own.skipped) return
    if (this.peers.helloOf(to)?.capabilities?.includes(capabilities.interruptedCalls) !== true) return
    if (this.peers.send(to, 'control', frameKinds.interruptedCalls, encodeReport(own))) this.sent.set(to, own)
  }
}
