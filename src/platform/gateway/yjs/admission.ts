/** Refuses the upgrade requests of web pages that may not connect, and of callers that are over their limits. */
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { judgePage, securityOf } from '../../../../net/index.ts'
import type { PageRules } from '../../../../net/index.ts'
import { refuse } from '../../../../net/sockets/ws-requests.ts'
import type { CallerLimiter } from '../http/index.ts'
import type { GatewayContext } from './context.ts'

export class Admission {
  private readonly context: GatewayContext
  private readonly pages: PageRules
  private readonly limiter: CallerLimiter | undefined

  constructor(context: GatewayContext, pages: PageRules, limiter: CallerLimiter | undefined) {
    this.context = context
    this.pages = pages
    this.limiter = limiter
  }

  /** Returns false if it has answered the request with a refusal. */
  admit(request: IncomingMessage, socket: Socket): boolean {
    const header = (name: string): string | undefined => request.headers[name]?.toString()
    const verdict = judgePage(this.pages, { header, isEncrypted: securityOf(socket) !== undefined })
    if (!verdict.passes) {
      this.reportPage(header('origin'), verdict.message)
      refuse(socket, 403, `${verdict.message}\n`)
      return false
    }
    const { refusal, release } = this.limiter?.admitRequest(socket, header('x-forwarded-for')) ?? {}
    if (release !== undefined) socket.once('close', release)
    if (refusal !== undefined) refuse(socket, 429, 'too many connections from your address; try again later\n')
    return refusal === undefined
  }

  /** A browser does not show a page why its WebSocket was refused, so the log is the only place that can. */
  private reportPage(origin: string | undefined, reason: string): void {
    const { metrics, refusals } = this.context
    metrics.add('nitrostate_yjs_origins_refused_total')
    refusals.report('page', { origin, reason })
  }
}
