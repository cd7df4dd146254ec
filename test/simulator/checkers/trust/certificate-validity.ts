/**
 * Checks "void certificates open nothing": a node accepts no certificate that has expired by its clock or is revoked in
 * its state. Links that are open when their certificate is revoked must close soon.
 */
import type { Entry } from '../../../../consensus/index.ts'
import type { Machine } from '../../../../execution/index.ts'
import type { LinkSecurity } from '../../../../net/index.ts'
import { factsOf } from '../../../../src/testing/ports/certificates.ts'
import type { Checker, Report } from '../checker.ts'
import { closeGraceMs, isClosingFrame, isHello } from './frames.ts'
import type { SentFrame } from './frames.ts'
import type { Exempt } from '../../coverage-table/exemptions.ts'

/**
 * Compares the frames that a node sends with the validity period of the peer's certificate, and with the revocations in
 * the node's state.
 */
export class CertificateValidity implements Checker {
  readonly property = 'void certificates open nothing'
  private readonly machines = new Map<string, Machine>()
  /** For each link, when the node first sent a frame after the link's certificate was revoked. */
  private readonly late = new WeakMap<LinkSecurity, number>()
  private readonly report: Report
  private readonly exempt: Exempt

  constructor(report: Report, exempt: Exempt) {
    this.report = report
    this.exempt = exempt
  }

  loaded(node: string, machine: Machine): void {
    this.machines.set(node, machine)
  }

  applied(node: string, _entry: Entry, machine: Machine): void {
    this.machines.set(node, machine)
  }

  down(node: string): void {
    this.machines.delete(node)
  }

  said(node: string, said: SentFrame): void {
    const { security, wallMs, nowMs, awakeMs } = said
    const [shown] = security?.certificates ?? []
    if (security === undefined || shown === undefined) return
    const { holder = '', serial, device, startMs, endMs } = factsOf(shown)
    const isClosing = isClosingFrame(said)
    const isIn = !isClosing && isHello(said)
    if (isIn && (wallMs < startMs || wallMs > endMs)) {
      this.report(`${node} lets ${holder} in, whose certificate is out of date`)
    }
    if (this.machines.get(node)?.trust.isRevoked(holder, serial, device) !== true) return
    if (isClosing) return void this.exempt('void certificates open nothing: the frame closes the link')
    const firstMs = this.late.get(security) ?? nowMs
    this.late.set(security, firstMs)
    if (isIn) this.report(`${node} lets ${holder} in, whose certificate was revoked`)
    else if (nowMs > Math.max(firstMs, awakeMs) + closeGraceMs)
      this.report(`${node} goes on with ${holder}, who was revoked`)
    else this.exempt('void certificates open nothing: the link has time to close')
  }
}
