/** Names that people give to parts of their system, and words that they cannot give because commands have them or may get them. */

/**
 * The first words of the command line that later releases may make commands of. An unknown first word is taken for a service then, so
 * no service may have such a name, and no other command ever comes to the top.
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
 * Whether this is the full name of a service, as `NAMESPACE/NAME`. Both parts can stand in keys, addresses and host names: each has 1 to 63
 * small letters, digits and dashes, begins with a letter and does not end with a dash.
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
