/**
 * Checks "members prove themselves": members detect a man in the middle, or a peer that impersonates a member, before
 * they send it any data.
 */
import { clientFrames } from '../../../../base/index.ts'
import { firstFreeKind, frameKinds, handshakeFormat } from '../../../../net/index.ts'
import { decodeCall } from '../../../../src/wire/index.ts'
import type { Checker, Report } from '../checker.ts'
import type { InterceptedFrame } from './frames.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/** Inspects the frames that reach the simulated intruder. */
export class MemberAuthentication implements Checker {
  readonly property = 'members prove themselves'
  private readonly report: Report
  private readonly exempt: Exempt
  private readonly isBft: boolean
  /** The routes on which a reply to a public join request is due, once for each request. */
  private readonly dueReplies: string[] = []

  constructor(report: Report, exempt: Exempt, isBft = false) {
    this.report = report
    this.exempt = exempt
    this.isBft = isBft
  }

  /**
   * Leader hints are exempt: a node sends one to every new link at once, before the other end has authenticated the
   * node.
   */
  passed({ from, to, frame, isPretended }: InterceptedFrame): void {
    const [version, kind = 0] = frame
    if (isPretended) {
      if (version === handshakeFormat && kind === frameKinds.hello) this.report(`${from} takes a thief for ${to}`)
    } else if (version !== handshakeFormat && kind >= firstFreeKind) {
      if (kind === clientFrames.leaderHint)
        return void this.exempt('members prove themselves: the frame is a leader hint')
      if (this.isBft && this.isPublicJoin({ from, to, frame }))
        return void this.exempt('members prove themselves: a public request to join, or its reply')
      this.report(`${from} and ${to} do not notice who is between them: a message of kind ${kind} goes through`)
    }
  }

  /**
   * A node that joins a BFT cluster without an invite knows no member's keys yet. Its request has no secret, and it
   * verifies the reply by the operator's signature, so anybody may relay both.
   */
  private isPublicJoin({ from, to, frame }: InterceptedFrame): boolean {
    if (frame[1] === clientFrames.reply) {
      const at = this.dueReplies.indexOf(`${from} ${to}`)
      if (at >= 0) this.dueReplies.splice(at, 1)
      return at >= 0
    }
    if (frame[1] !== clientFrames.call) return false
    const { method, params } = decodeCall(frame.subarray(2))
    if (method !== 'join' || params['invite'] !== undefined) return false
    this.dueReplies.push(`${to} ${from}`)
    return true
  }
}
