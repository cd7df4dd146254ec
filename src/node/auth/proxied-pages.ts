/**
 * The access rules for web pages whose links a gateway proxies to this node. Such a link is anonymous until the page
 * logs in, whatever certificate the gateway presented. Restrictions (read-only, public) are accepted from any proxy,
 * but the page's address only from the cluster's gateway.
 */
import { NitroError } from '../../../base/index.ts'
import type { Passed } from '../../../net/index.ts'
import type { CertifiedUser } from '../trust/authority.ts'
import type { LocalAuth } from './node-auth.ts'

/** The only certificate holder that is trusted to speak for other users. */
export const gatewayHolder = 'user/nitro/gateway'

export interface ProxiedPage extends Omit<Passed, 'from'> {
  /** The page's IP address. Undefined if the proxy is not the cluster's gateway. */
  readonly address: string | undefined
}

/** `by` is the user of the proxy's certificate. */
export function proxiedPage({ from, isReadOnly, isPublic }: Passed, by: CertifiedUser | undefined): ProxiedPage {
  return { address: by?.holder === gatewayHolder ? from : undefined, isReadOnly, isPublic }
}

/**
 * Returns the error for a page behind a public gateway while authentication is disabled, or undefined if it is allowed.
 */
export function publicAccessRefusal(
  { isPublic }: ProxiedPage,
  auth: Pick<LocalAuth, 'enabled' | 'hasState'>,
): NitroError | undefined {
  if (!isPublic || auth.enabled) return undefined
  if (!auth.hasState) return new NitroError('Unavailable', 'this node has no state at present')
  const message = 'the dashboard serves other machines only while authentication is enabled: "nitrostate auth enable"'
  return new NitroError('AuthNotEnabled', message)
}

export function readOnly(): NitroError {
  return new NitroError('PermissionDenied', 'this dashboard is read-only', { details: { readOnly: true } })
}
