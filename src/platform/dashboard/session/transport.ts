/**
 * Browsers hold new WebSockets back after some have failed: Chromium for up to 5 s, which is longer than a client waits for one.
 * A page that kept dialing while its gateway was away would stay shut out long after. Requests are not held back, so one goes first.
 */
import { NitroError } from '../../../../base/index.ts'
import type { Transport } from '../../../../net/index.ts'

/** Dials by `sockets`, but after a failure only once `isThere` says yes. */
export function askingFirst(sockets: Transport, isThere: (timeoutMs: number) => Promise<boolean>): Transport {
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
