/**
 * Exchanges health reports between members, so that each can compare itself with the others. A report is sent at once
 * when the slowness changes, and with a heartbeat of the link once a second.
 *
 *   u8 slowness (see `stalls.ts`), u64 applied index
 */
import { ByteReader, ByteWriter } from '../../../base/index.ts'
import { frameKinds } from '../../wire/index.ts'
import type { Peers } from '../members/peers.ts'
import { PeerTable } from '../members/peer-table.ts'

export interface HealthReport {
  readonly slowness: number
  readonly appliedIndex: number
}

export class PeerReports {
  private readonly peers: Peers
  private readonly table: PeerTable<HealthReport>
  /** The reported indexes, highest first, until a report changes. */
  private indexes: number[] | undefined
  private own: HealthReport | undefined

  constructor(peers: Peers) {
    this.peers = peers
    this.table = new PeerTable(peers, frameKinds.health)
  }

  /** Takes this member's report, and sends it if the slowness is new. */
  update(members: readonly { readonly id: number }[], report: HealthReport): void {
    const isNews = report.slowness !== this.own?.slowness
    this.own = report
    if (isNews) for (const { id } of members) this.sendTo(id)
  }

  sendTo(id: number): void {
    if (this.own === undefined) return
    const writer = new ByteWriter(9)
    writer.u8(this.own.slowness)
    writer.u64(this.own.appliedIndex)
    this.table.send(id, writer.take())
  }

  /** Takes a peer's report. Throws `MalformedFrame`. */
  receive(from: number, payload: Uint8Array): 'unchanged' | void {
    const reader = new ByteReader(payload)
    const report = { slowness: reader.u8(), appliedIndex: reader.u64() }
    reader.finish()
    const before = this.table.received.get(from)
    if (before?.slowness === report.slowness && before.appliedIndex === report.appliedIndex) return 'unchanged'
    this.table.receive(from, report)
    this.indexes = undefined
  }

  linkLost(id: number): void {
    this.table.forget(id)
    this.indexes = undefined
  }

  /** A peer's slowness; infinite while it is not connected. */
  slownessOf(id: number): number {
    if (!this.peers.connected(id)) return Infinity
    return this.table.received.get(id)?.slowness ?? 0
  }

  /** The index that a peer has reported as applied; 0 without a report. */
  appliedIndexOf(id: number): number {
    return this.table.received.get(id)?.appliedIndex ?? 0
  }

  /** The highest index that at least `count` peers have reported as applied; 0 if fewer have reported. */
  appliedBy(count: number): number {
    this.indexes ??= Array.from(this.table.received.values(), ({ appliedIndex }) => appliedIndex).sort((a, b) => b - a)
    return this.indexes[count - 1] ?? 0
  }
}
