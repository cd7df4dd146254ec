/**
 * The dashboard's WebSocket transport, which probes the gateway over HTTP before it redials. Browsers delay new
 * WebSockets after failures: Chromium by up to 5 s, which exceeds the client's dial timeout. A page that kept dialing
 * during an outage would stay disconnected long afterwards. HTTP requests are not delayed.
 */
import { NitroError } from '../../../../base/index.ts'
import type { Transport } from '../../../../net/index.ts'

/** Dials with `sockets`. After a failure, it dials only once `isThere` resolves with true. */
export function probeBeforeRedial(sockets: Transport, isThere: (timeoutMs: number) => Promise<boolean>): Transport {
  let hasFailed = false
  return {
    ...sockets,
    async dial(address, options) {
      if (hasFailed && !(await isThere(options.timeoutMs).catch(() => false))) {
        throw new NitroError('Unavailable', 'the gateway does not answer', { details: { address } })
      }
      try {
        const link = await sockets.dial(address, options)
        hasFailed = false
        return link
      } catch (error) {
        hasFailed = true
        throw error
      }
    },
  }
}

/** The name under which the page connects. */
export const dashboardClient = 'dashboard'
