/** The services of a namespace: those that runners run, and apps that run by themselves. */
import { isNitroError } from '../../../../base/index.ts'
import type { Entry } from '../../../api/index.ts'
import { conditionOf, readyOf } from '../../runner/deploy/index.ts'
import type { Condition, ServiceState } from '../../runner/deploy/index.ts'
import { decodeEntry } from '../../service/codec.ts'

/** An instance of an app, as the registry has it. */
export type Registered = ReturnType<typeof decodeEntry>

export interface Service {
  readonly name: string
  /** Undefined for an app that no runner has started, and for who may not read what runners run. */
  readonly run: ServiceState | undefined
  readonly registered: readonly Registered[]
  readonly condition: Condition | 'registered'
  readonly ready: number
  /** How many instances there should be; undefined if nobody says. */
  readonly wanted: number | undefined
}

/** In the order of their names. `registry` has the entries by `SERVICE/ID`. */
export function servicesOf(run: readonly ServiceState[], registry: ReadonlyMap<string, Entry>): readonly Service[] {
  const apps = new Map<string, Registered[]>()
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

/** The words of a command about services of a namespace. */
export function commandIn(namespace: string, ...words: readonly string[]): readonly string[] {
  return ['nitrostate', ...words, ...(namespace === 'default' ? [] : ['--namespace', namespace])]
}
