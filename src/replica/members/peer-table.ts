/** Exchanges one kind of report with the peers that know it, and keeps the latest in each direction. */
import type { Peers } from './peers.ts'

/** `Sent` is what the caller wants to remember of a report, to decide whether a peer needs a new one. */
export class PeerTable<Received, Sent = never> {
  private readonly peers: Peers
  private readonly kind: number
  private readonly capability: number | undefined
  private readonly latest = new Map<number, Received>()
  private readonly sent = new Map<number, Sent>()

  /** `capability` is for frames that not every member reads. */
  constructor(peers: Peers, kind: number, capability?: number) {
    this.peers = peers
    this.kind = kind
    this.capability = capability
  }

  /** The latest report of each peer, by raft id. */
  get received(): ReadonlyMap<number, Received> {
    return this.latest
  }

  /** Whether a peer is linked, and knows these frames. */
  reaches(id: number): boolean {
    const hello = this.peers.helloOf(id)
    return (
      hello !== undefined && (this.capability === undefined || hello.capabilities?.includes(this.capability) === true)
    )
  }

  receive(from: number, report: Received): void {
    // The peer may have lost this member's report together with a link, so it is sent again.
    if (!this.latest.has(from)) this.sent.delete(from)
    this.latest.set(from, report)
  }

  /** Returns false if the peer is not reached, or its queue is full. */
  send(to: number, payload: Uint8Array, remembered?: Sent): boolean {
    if (!this.reaches(to) || !this.peers.send(to, 'control', this.kind, payload)) return false
    if (remembered !== undefined) this.sent.set(to, remembered)
    return true
  }

  /** Undefined if the peer may have no report of this member. */
  sentTo(id: number): Sent | undefined {
    return this.sent.get(id)
  }

  forget(id: number): void {
    this.latest.delete(id)
    this.sent.delete(id)
  }
}
