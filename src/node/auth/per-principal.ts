/** Caches the interfaces of `node.as` by the principal's object, which the application may change or reuse. */
import type { Principal } from '../../../execution/index.ts'

/** `make` gets a copy of the principal, and is called again when the object has changed. */
export function perPrincipal<T>(make: (principal: Principal) => T): (principal: Principal) => T {
  const cache = new WeakMap<Principal, Principal & { readonly made: T }>()
  return (principal) => {
    const { user, authRevision, login } = principal
    const known = cache.get(principal)
    if (known !== undefined && known.user === user && known.authRevision === authRevision && known.login === login)
      return known.made
    const made = make({ user, authRevision, login })
    cache.set(principal, { user, authRevision, login, made })
    return made
  }
}
