/**
 * Whom a runner may invite. It gets the identity of every service that somebody deploys, under any name that they choose. So its invites
 * must give nothing but what a service has by itself, or what root has given to this very service.
 */
import { keyTags, prefixEnd } from '../../base/index.ts'
import type { InviteArgs } from '../format/trust-codec.ts'
import type { Auth } from './auth.ts'

/** The service that starts others. */
export const runner = 'nitro/runner'

/** The beginning of the keys by which callers find a service, `NAMESPACE/NAME`. */
export function entriesOf(service: string): string {
  return `\0${keyTags.product}${service.replace('/', '/services/')}/`
}

/** Services only, without a further role; none of the product, and none that is root. */
export function mayRunnerInvite(auth: Auth, { kind, name, role }: InviteArgs): boolean {
  if (kind !== 'service' || role !== '' || name.startsWith('nitro/')) return false
  if (auth.accessOf(name)?.root === true) return false
  // An invited service gets the role of its own name, which root may have made for somebody else.
  if (auth.users.get(name)?.roles.includes(name) === true) return true
  const own = entriesOf(name)
  return (auth.roles.get(name)?.permissions ?? []).every(
    ({ key, rangeEnd }) => key === own && rangeEnd === prefixEnd(own),
  )
}
