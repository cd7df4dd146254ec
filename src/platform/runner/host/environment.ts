/**
 * Builds the environment of a service's process. It inherits only a few of the runner's variables, because the others
 * may be private to the runner.
 */
import type { InstanceId, Placement, Release } from '../state/model.ts'

/** The variable by which the processes of an instance are found. */
export const tagVariable = 'NITROSTATE_APP_INSTANCE'

const inherited =
  /^(?:PATH|HOME|USER|LOGNAME|TMPDIR|TZ|LANG|LANGUAGE|LC_[A-Z]+|NODE_EXTRA_CA_CERTS|SSL_CERT_(?:FILE|DIR))$/
/** The share of the memory limit for V8's heap. The rest is for buffers, code and stacks. */
const heapShare = 0.75

/** The host, without a port, on which apps listen, and the one that they advertise. */
export interface AppHosts {
  readonly listen: string
  readonly advertise: string
}

/** The value of {@link tagVariable}. Apps put its last part into their entries in the registry. */
export function tagOf(machineId: string, { namespace, name, instance }: InstanceId, startId: string): string {
  return `${machineId}/${namespace}/${name}/${instance}/${startId}`
}

export interface EnvironmentOptions {
  readonly own: Readonly<Record<string, string | undefined>>
  readonly prepared: Readonly<Record<string, string>>
  readonly kind: Release['kind']
  readonly memoryMb: Placement['memoryMb']
  readonly apps: AppHosts
  readonly port: number
  readonly tag: string
}

export function environmentOf({
  own,
  prepared,
  kind,
  memoryMb,
  apps,
  port,
  tag,
}: EnvironmentOptions): Record<string, string> {
  const variables: Record<string, string> = {}
  for (const [name, value] of Object.entries(own))
    if (value !== undefined && inherited.test(name)) variables[name] = value
  if (kind === 'port') variables['HOST'] = '127.0.0.1'
  else {
    variables['NITROSTATE_APP_LISTEN'] = `${apps.listen}:0`
    if (apps.advertise !== apps.listen) variables['NITROSTATE_APP_ADVERTISE'] = `${apps.advertise}:0`
  }
  Object.assign(variables, prepared, { [tagVariable]: tag })
  if (kind === 'port') variables['PORT'] = String(port)
  if (memoryMb > 0) {
    // The last occurrence of the flag wins, so a release can override it.
    const heap = `--max-old-space-size=${Math.ceil(memoryMb * heapShare)}`
    variables['NODE_OPTIONS'] = `${heap} ${variables['NODE_OPTIONS'] ?? ''}`.trimEnd()
  }
  return variables
}

/** The address at which an app's own host reaches it. The advertised one may be that of a router. */
export function localAddress({ listen, advertise }: AppHosts, address: string): string {
  return address.startsWith(`${advertise}:`) ? listen + address.slice(advertise.length) : address
}
