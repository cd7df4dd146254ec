/** Where a page is. */
import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import { isLoopback } from '../../../../../net/index.ts'
import type { Passed } from '../../../../../net/index.ts'
import { headerOf } from '../../../service/gateway.ts'

const unknown = '0.0.0.0'

/**
 * A proxy adds the address of its caller last; what stands before that, the caller has written. That the page is on another machine is
 * believed of everybody, since it only takes rights away.
 */
export function visitorOf(request: IncomingMessage, isBehindProxy: boolean): Pick<Passed, 'from' | 'isPublic'> {
  const seen = addressIn(request.socket.remoteAddress ?? '')
  const last = headerOf(request, 'x-forwarded-for')?.split(',').at(-1)
  const said = last === undefined ? seen : addressIn(last.trim())
  return { from: isBehindProxy ? said : seen, isPublic: !isLoopback(seen) || !isLoopback(said) }
}

/** Without the zone that an IPv6 address may have. */
function addressIn(text: string): string {
  return isIP(text) === 0 ? unknown : text.replace(/%.*/, '')
}
