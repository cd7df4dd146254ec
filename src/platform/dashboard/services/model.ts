/**
 * The dashboard's model of a namespace's services. It merges the services that runners manage with the apps that were
 * started independently.
 */
import { isNitroError } from '../../../../base/index.ts'
import type { Entry } from '../../../api/index.ts'
import { conditionOf, readyOf } from '../../runner/deploy/index.ts'
import type { Condition, ServiceState } from '../../runner/deploy/index.ts'
import { decodeEntry } from '../../service/codec.ts'

/** An instance of an app, as the registry has it. */
export type RegisteredInstance = ReturnType<typeof decodeEntry>

export interface Service {
  readonly name: string
  /** Undefined if no runner manages the app, or if the user may not read the deployment state. */
  readonly run: ServiceState | undefined
  readonly registered: readonly RegisteredInstance[]
  readonly condition: Condition | 'registered'
  readonly ready: number
  /** The desired number of instances; undefined if there is no deployment state. */
  readonly wanted: number | undefined
}

/** In the order of their names. `registry` has the entries by `SERVICE/ID`. */
export function servicesOf(run: readonly ServiceState[], registry: ReadonlyMap<string, Entry>): readonly Service[] {
  const apps = new Map<string, RegisteredInstance[]>()
  for (const [rest, entry] of registry) {
    const [service = '', id = ''] = rest.split('/')
    if (service === 'topics') continue
    try {
      const instance = decodeEntry({ service, id }, entry.value)
      apps.set(service, [...(apps.get(service) ?? []), instance])
    } catch (error) {
      if (!isNitroError(error)) throw error
    }
  }
  const services = run.map((one): Service => {
    const { name } = one
    const registered = apps.get(name) ?? []
    apps.delete(name)
    return { name, run: one, registered, condition: conditionOf(one), ready: readyOf(one), wanted: wantedOf(one) }
  })
  for (const [name, registered] of apps) {
    services.push({
      name,
      run: undefined,
      registered,
      condition: 'registered',
      ready: registered.length,
      wanted: undefined,
    })
  }
  return services.sort((one, other) => (one.name < other.name ? -1 : 1))
}

function wantedOf({ wanted, instances }: ServiceState): number {
  if (wanted?.running !== true) return 0
  return wanted.instances === 'each host' ? new Set(instances.map(({ host }) => host)).size : wanted.instances
}

export function readyText({ ready, wanted }: Service): string {
  return wanted === undefined ? String(ready) : `${ready} of ${wanted}`
}

/** Builds a CLI command, with `--namespace` if needed. */
export function commandIn(namespace: string, ...words: readonly string[]): readonly string[] {
  return ['nitrostate', ...words, ...(namespace === 'default' ? [] : ['--namespace', namespace])]
}
