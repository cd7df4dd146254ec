/**
 * Knows the members whose application hangs beside a node with `thread: true`. Such a member still votes, but its platform is about
 * to restart it. It says so with an empty frame in each heartbeat.
 */
import { emptyBytes, memberFrames } from '../../../base/index.ts'
import type { Clock } from '../../../base/index.ts'
import { PeerTable } from '../members/peer-table.ts'
import type { MemberContext } from '../part/member-context.ts'
import type { FrameHandlers, MemberPart } from '../part/member-part.ts'

/** An application hangs once it has been silent for this long, and a report of that holds for as long. */
const silenceMs = 2_500

export class HungApplications implements MemberPart {
  readonly frames: FrameHandlers = {
    [memberFrames.hungApplication]: (from) => this.reportedMs.receive(from, this.clock.monotonicMs()),
  }
  private readonly clock: Clock
  private readonly reportedMs: PeerTable<number>
  /** Infinity for a node on the application's own thread. */
  private heardMs = Infinity

  constructor({ ports, peers }: Pick<MemberContext, 'ports' | 'peers'>) {
    this.clock = ports.clock
    this.reportedMs = new PeerTable(peers, memberFrames.hungApplication)
  }

  /** Notes that the event loop of this member's application runs. */
  heard(): void {
    this.heardMs = this.clock.monotonicMs()
  }

  has(peer: number): boolean {
    return this.clock.monotonicMs() - (this.reportedMs.received.get(peer) ?? -Infinity) < silenceMs
  }

  heartbeat(peer: number): void {
    if (this.clock.monotonicMs() - this.heardMs >= silenceMs) this.reportedMs.send(peer, emptyBytes)
  }

  linkChanged(peer: number): void {
    this.reportedMs.forget(peer)
  }
}
