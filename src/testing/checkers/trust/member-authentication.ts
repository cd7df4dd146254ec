/**
 * Checks "members prove themselves": members detect a man in the middle, or a peer that impersonates a member, before
 * they send it any data.
 */
import { clientFrames } from '../../../../base/index.ts'
import { firstFreeKind, frameKinds, handshakeFormat } from '../../../../net/index.ts'
import type { Checker, Report } from '../checker.ts'
import type { InterceptedFrame } from './frames.ts'

/** Inspects the frames that reach the simulated intruder. */
export class MemberAuthentication implements Checker {
  readonly property = 'members prove themselves'
  private readonly report: Report

  constructor(report: Report) {
    this.report = report
  }

  /**
   * Leader hints are exempt: a node sends one to every new link at once, before the other end has authenticated the
   * node.
   */
  passed({ from, to, frame, isPretended }: InterceptedFrame): void {
    const [version, kind = 0] = frame
    if (isPretended) {
      if (version === handshakeFormat && kind === frameKinds.hello) this.report(`${from} takes a thief for ${to}`)
    } else if (version !== handshakeFormat && kind >= firstFreeKind && kind !== clientFrames.leaderHint) {
      this.report(`${from} and ${to} do not notice who is between them: a message of kind ${kind} goes through`)
    }
  }
}
