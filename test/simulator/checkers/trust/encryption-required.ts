/**
 * Checks "no plain text once encryption is required": a node that has applied the requirement accepts no unencrypted
 * link, and soon closes the open ones.
 */
import type { Entry } from '../../../../consensus/index.ts'
import type { Machine } from '../../../../execution/index.ts'
import type { Checker, Report } from '../checker.ts'
import { closeGraceMs, isClosingFrame, isHello } from './frames.ts'
import type { SentFrame } from './frames.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/** Compares the frames that a node sends on unencrypted links with the requirement in its own state. */
export class EncryptionIsRequired implements Checker {
  readonly property = 'no plain text once encryption is required'
  /** By node, since when its state requires encryption. */
  private readonly since = new Map<string, number>()
  private readonly nowMs: () => number
  private readonly report: Report
  private readonly exempt: Exempt

  constructor(nowMs: () => number, report: Report, exempt: Exempt) {
    this.nowMs = nowMs
    this.report = report
    this.exempt = exempt
  }

  loaded(node: string, machine: Machine): void {
    this.look(node, machine)
  }

  applied(node: string, _entry: Entry, machine: Machine): void {
    this.look(node, machine)
  }

  /** The state machines of older releases have no `trust`. */
  private look(node: string, { trust }: Partial<Pick<Machine, 'trust'>>): void {
    if (trust?.isRequired !== true) this.since.delete(node)
    else if (!this.since.has(node)) this.since.set(node, this.nowMs())
  }

  down(node: string): void {
    this.since.delete(node)
  }

  said(node: string, said: SentFrame): void {
    const sinceMs = this.since.get(node)
    if (said.security !== undefined || sinceMs === undefined) return
    if (isClosingFrame(said)) this.exempt('no plain text once encryption is required: the frame closes the link')
    else if (isHello(said)) this.report(`${node} lets somebody in who uses plain text`)
    else if (said.nowMs > Math.max(sinceMs, said.awakeMs) + closeGraceMs) this.report(`${node} goes on in plain text`)
    else this.exempt('no plain text once encryption is required: the link has time to close')
  }
}
