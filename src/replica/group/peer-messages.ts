/** Dispatches the peer messages that do not belong to consensus: state hashes, snapshots, folds, draws, health and space. */
import { NitroError, memberFrames } from '../../../base/index.ts'
import { frameKinds } from '../../wire/index.ts'
import type { Cosigning } from '../cosigning/cosigning.ts'
import type { Divergence } from '../divergence/divergence.ts'
import type { Folds } from '../documents/folds.ts'
import type { MemberDraws } from '../draws/member-draws.ts'
import type { Health } from '../health/health.ts'
import type { InterruptedCalls } from '../interruptions/interrupted-calls.ts'
import type { Snapshots } from '../snapshots/snapshots.ts'
import type { MemberSpace } from '../space/member-space.ts'
import type { Autopilot } from '../voters/autopilot.ts'

export interface PeerMessageHandlers {
  readonly divergence: Divergence
  readonly snapshots: Snapshots
  readonly cosigning: Cosigning | undefined
  readonly folds: Folds | undefined
  readonly draws: MemberDraws
  readonly space: MemberSpace
  readonly health: Health
  readonly interruptions: InterruptedCalls
  readonly autopilot: Autopilot | undefined
}

/** Handles one message of member `from`. Throws `MalformedFrame`. */
export function dispatchPeerMessage(parts: PeerMessageHandlers, from: number, kind: number, payload: Uint8Array): void {
  switch (kind) {
    case frameKinds.hash:
      parts.divergence.note(from, payload)
      return
    case frameKinds.divergence:
      parts.divergence.message(from, payload)
      return
    case frameKinds.snapshotChunk:
      parts.snapshots.chunk(from, payload)
      return
    case frameKinds.snapshotControl:
      parts.snapshots.control(from, payload)
      return
    case frameKinds.cosign:
      parts.cosigning?.message(from, payload)
      return
    case frameKinds.fold:
      parts.folds?.message(from, payload)
      return
    case frameKinds.draws:
      parts.draws.message(from, payload)
      return
    case frameKinds.health:
      parts.health.reports.receive(from, payload)
      return
    case frameKinds.interruptedCalls:
      parts.interruptions.message(from, payload)
      return
    case frameKinds.space:
      parts.space.message(from, payload)
      return
    case memberFrames.replicaStatus:
      parts.autopilot?.message(from, payload)
      return
    default:
      throw new NitroError('MalformedFrame', `message of kind ${kind} from member ${from}`)
  }
}
