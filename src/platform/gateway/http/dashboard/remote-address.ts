/** Determines the IP address of a dashboard request, and whether it comes from another machine. */
import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import { isLoopback } from '../../../../../net/index.ts'
import type { Passed } from '../../../../../net/index.ts'
import { headerOf } from '../../../service/gateway.ts'

const unknown = '0.0.0.0'

/**
 * A proxy appends its caller's address to `X-Forwarded-For`; earlier entries are caller-supplied. A claim to be on
 * another machine is always trusted, because it only reduces access.
 */
export function remoteAddressOf(request: IncomingMessage, isBehindProxy: boolean): Pick<Passed, 'from' | 'isPublic'> {
  const seen = addressIn(request.socket.remoteAddress ?? '')
  const last = headerOf(request, 'x-forwarded-for')?.split(',').at(-1)
  const claimed = last === undefined ? seen : addressIn(last.trim())
  return { from: isBehindProxy ? claimed : seen, isPublic: !isLoopback(seen) || !isLoopback(claimed) }
}

/** Without the zone that an IPv6 address may have. */
function addressIn(text: string): string {
  return isIP(text) === 0 ? unknown : text.replace(/%.*/, '')
}
