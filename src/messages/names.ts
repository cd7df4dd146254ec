/** The names of services and namespaces. */
import { NitroError } from '../../base/index.ts'
import { wrongOption } from './wrong-option.ts'

const label = /^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/

/** Returns the canonical service name: lowercase, with dashes in place of underscores. Throws `InvalidArgument`. */
export function serviceName(typed: unknown): string {
  const name = String(typed).toLowerCase().replaceAll('_', '-')
  if (label.test(name)) return name
  const message = `"${String(typed)}" is no name of a service: it has up to 63 letters, digits and dashes, and begins with a letter`
  throw new NitroError('InvalidArgument', message)
}

/** As {@link serviceName}, for the value of the option `name`. */
export function canonicalName(value: string, name: string): string {
  try {
    return serviceName(value)
  } catch {
    throw wrongOption(name, value, 'a name of letters, digits and dashes that begins with a letter')
  }
}

/** The namespace of an identity's user, such as `shop` for `shop/worker`. Any other process is in `default`. */
export function namespaceOfUser(user: string | undefined): string {
  const [first = '', second] = user?.split('/') ?? []
  return second === undefined ? 'default' : first
}
