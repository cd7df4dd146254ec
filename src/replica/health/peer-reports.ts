/**
 * Exchanges health reports between members, so that each can compare itself with the others. A report is sent once a
 * second, and at once when the slowness changes.
 *
 *   u8 slowness (see `stalls.ts`), u64 applied index
 */
import { ByteReader, ByteWriter, capabilities } from '../../../base/index.ts'
import { frameKinds } from '../../wire/index.ts'
import type { Peers } from '../members/peers.ts'
import { PeerTable } from '../members/peer-table.ts'
import { slownessAtLimit } from './stalls.ts'

export interface HealthReport {
  readonly slowness: number
  readonly appliedIndex: number
}

const reportEveryMs = 1_000

export class PeerReports {
  private readonly peers: Peers
  private readonly table: PeerTable<HealthReport>
  /** The reported indexes, highest first, until a report changes. */
  private indexes: number[] | undefined
  private sentSlowness = 0
  private sendAtMs = 0

  constructor(peers: Peers) {
    this.peers = peers
    this.table = new PeerTable(peers, frameKinds.health, capabilities.healthReports)
  }

  /** Sends this member's report, if one is due. */
  send(members: readonly { readonly id: number }[], { appliedIndex, slowness }: HealthReport, nowMs: number): void {
    if (slowness === this.sentSlowness && nowMs < this.sendAtMs) return
    this.sentSlowness = slowness
    this.sendAtMs = nowMs + reportEveryMs
    const writer = new ByteWriter(9)
    writer.u8(slowness)
    writer.u64(appliedIndex)
    const payload = writer.take()
    for (const { id } of members) this.table.send(id, payload)
  }

  /** Takes a peer's report. Throws `MalformedFrame`. */
  receive(from: number, payload: Uint8Array): void {
    const reader = new ByteReader(payload)
    const report = { slowness: reader.u8(), appliedIndex: reader.u64() }
    reader.finish()
    this.table.receive(from, report)
    this.indexes = undefined
  }

  linkLost(id: number): void {
    this.table.forget(id)
    this.indexes = undefined
  }

  /**
   * A peer's slowness; infinite while it is not connected. A member of an older release sends no reports. It is assumed
   * to be slow, so that it takes over only from a member that is clearly stalled.
   */
  slownessOf(id: number): number {
    if (!this.peers.connected(id)) return Infinity
    return this.table.received.get(id)?.slowness ?? (this.table.reaches(id) ? 0 : slownessAtLimit)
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
