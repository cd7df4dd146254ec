/**
 * The secret that keeps other users of the machine out of a dashboard.
 *
 * A terminal hands a clicked link to the browser as an argument, which every user can read in the list of processes. So the
 * secret of the link works once: the page exchanges it for the secret that all other requests show. That one travels in a
 * header, because URLs are logged, and cookies are sent to every port of the host.
 */
import type { IncomingMessage } from 'node:http'
import { hex, sameSecret, utf8 } from '../../../../../base/index.ts'
import type { Random } from '../../../../../base/index.ts'
import { HttpError, headerOf } from '../../../service/gateway.ts'

const header = 'nitro-dashboard-secret'

export function newDashboardSecret(random: Random): string {
  return hex(random.bytes(16))
}

export class DashboardSecret {
  /** Undefined once it has been exchanged. */
  private ofLink: string | undefined
  private readonly ofPage: string

  constructor(ofLink: string, random: Random) {
    this.ofLink = ofLink
    this.ofPage = newDashboardSecret(random)
  }

  /** Returns the page's secret to the first request that shows the link's. Throws `PermissionDenied`. */
  exchange(request: IncomingMessage): string {
    mustMatch(headerOf(request, header), this.ofLink)
    this.ofLink = undefined
    return this.ofPage
  }

  /** A page cannot set headers on a WebSocket, so it offers the secret as the subprotocol. Throws `PermissionDenied`. */
  check(request: IncomingMessage): void {
    mustMatch(headerOf(request, header) ?? headerOf(request, 'sec-websocket-protocol'), this.ofPage)
    // The headers of a call are passed on to its service.
    delete request.headers[header]
  }
}

function mustMatch(shown: string | undefined, secret: string | undefined): void {
  if (secret !== undefined && sameSecret(utf8(shown ?? ''), utf8(secret))) return
  const message = 'this dashboard answers only the browser that has opened the link of "nitrostate gateway dashboard"'
  // By the header, the page tells this refusal from that of a proxy.
  throw new HttpError('PermissionDenied', { code: 'unauthenticated', status: 401 }, message, { [header]: 'refused' })
}
