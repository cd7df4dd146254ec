/** Exchanges reports of interrupted calls with the peers. Nothing is sent in a cluster that has had no such call. */
import { frameKinds } from '../../wire/index.ts'
import type { Peers } from '../members/peers.ts'
import { PeerTable } from '../members/peer-table.ts'
import { decodeReport, emptyReport, encodeReport } from './report.ts'
import type { Report } from './report.ts'

export class ReportExchange {
  private readonly table: PeerTable<Report, Report>

  constructor(peers: Peers) {
    this.table = new PeerTable(peers, frameKinds.interruptedCalls)
  }

  get isEmpty(): boolean {
    return this.table.received.size === 0
  }

  /** A peer's latest report on its current link. */
  of(id: number): Report {
    return this.table.received.get(id) ?? emptyReport
  }

  /** Throws `MalformedFrame`. */
  receive(from: number, payload: Uint8Array): void {
    this.table.receive(from, decodeReport(payload))
  }

  linkLost(id: number): void {
    this.table.forget(id)
  }

  /** Sends this member's report to a peer, if it tells that peer something new. */
  update(to: number, own: Report): void {
    const sent = this.table.sentTo(to) ?? emptyReport
    const awaited = this.of(to).blocked?.index ?? Infinity
    const hasPassed = sent.appliedIndex < awaited && awaited <= own.appliedIndex
    if (!hasPassed && sent.blocked === own.blocked && sent.skipped === own.skipped) return
    this.table.send(to, encodeReport(own), own)
  }
}
