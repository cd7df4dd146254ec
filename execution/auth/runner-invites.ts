/**
 * Restricts the invites that the runner may create. The runner obtains an identity for every deployed service, under a
 * name that the deploying user chooses. To prevent privilege escalation, its invites may grant only a service's default
 * permissions and the permissions that root has granted to that same service.
 */
import { keyTags, prefixEnd } from '../../base/index.ts'
import type { InviteArgs } from '../format/trust-codec.ts'
import type { Auth } from './auth.ts'

/** The service name of the runner, which starts other services. */
export const runner = 'nitro/runner'

/** Returns the key prefix of the registry entries of a service, given as `NAMESPACE/NAME`. */
export function registryPrefixOf(service: string): string {
  return `\0${keyTags.product}${service.replace('/', '/services/')}/`
}

/**
 * The runner may invite only services, with no extra role. Built-in services (`nitro/`) and users with the role root
 * are excluded.
 */
export function mayRunnerInvite(auth: Auth, { kind, name, role }: InviteArgs): boolean {
  if (kind !== 'service' || role !== '' || name.startsWith('nitro/')) return false
  if (auth.accessOf(name)?.root === true) return false
  // An invited service gets the role with its own name, which root may have created for a different user.
  if (auth.users.get(name)?.roles.includes(name) === true) return true
  const own = registryPrefixOf(name)
  return (auth.roles.get(name)?.permissions ?? []).every(
    ({ key, rangeEnd }) => key === own && rangeEnd === prefixEnd(own),
  )
}
