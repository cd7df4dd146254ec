/** Naming rules for services and users, including the names that are reserved for CLI commands. */

/**
 * Words that are reserved for top-level CLI commands, now or in later releases. The CLI treats an unknown first word as
 * a service name, so no service may have one of these names, and any new top-level command must come from this list.
 */
export const reservedCommands: readonly string[] = [
  'app',
  'apps',
  'call',
  'cert',
  'config',
  'doc',
  'docs',
  'draw',
  'env',
  'events',
  'gateway',
  'host',
  'invite',
  'log',
  'login',
  'logs',
  'mesh',
  'namespace',
  'new',
  'program',
  'ps',
  'run',
  'runner',
  'secret',
  'service',
  'services',
  'stream',
  'trust',
  'update',
  'web',
]

const label = '[a-z]([a-z0-9-]{0,61}[a-z0-9])?'
const serviceName = new RegExp(`^${label}/${label}$`)

/**
 * Whether this is the full name of a service, `NAMESPACE/NAME`. Both parts must be valid in keys, URLs and host names:
 * each has 1 to 63 lowercase letters, digits and dashes, begins with a letter and does not end with a dash.
 */
export function isServiceName(text: string): boolean {
  return serviceName.test(text)
}

/**
 * Whether a user's name belongs to a service: it has a slash, with no colon before that. No namespace has a colon, so URLs and subjects
 * such as `repo:acme/shop:ref:refs/heads/main` are names of ordinary users.
 */
export function isReservedForServices(user: string): boolean {
  return /^[^:]*\//.test(user)
}
