/** Reads the release of a placed service instance and launches its process. */
import { NitroError, isNitroError, messageOf } from '../../../../base/index.ts'
import { releaseKey } from '../state/keys.ts'
import type { InstanceId, Placement, Release, ServiceId } from '../state/model.ts'
import { readRelease } from '../state/values.ts'
import { environmentOf, tagOf } from './environment.ts'
import type { AppHosts } from './environment.ts'
import type { HostPorts, StartedProcess } from './ports.ts'
import type { PreparedRelease } from './preparing.ts'

/**
 * The name of a single (singleton) service's lock. It is within the key range that the namespace's services may write.
 */
export function singleLock({ namespace, name }: ServiceId): string {
  return `${namespace}/single/${name}`
}

/** Throws `BuildFailed` if the release is missing or malformed, and the store's errors. */
export async function fetchRelease(
  { client }: HostPorts,
  service: ServiceId,
  number: number,
  signal: AbortSignal,
): Promise<Release> {
  const entry = await client.store.get(releaseKey(service, number), { signal })
  if (entry === undefined) throw new NitroError('BuildFailed', `there is no release ${number} of ${service.name}`)
  try {
    return readRelease(entry.value)
  } catch (error) {
    throw isNitroError(error) ? new NitroError('BuildFailed', messageOf(error), { cause: error }) : error
  }
}

export interface Launch {
  readonly place: InstanceId
  readonly placed: Placement
  readonly release: Release
  readonly prepared: PreparedRelease
  readonly apps: AppHosts
  readonly port: number
  readonly startId: string
}

/** Starts the process. Rejects if its command can't be run. */
export function launch({ machine }: HostPorts, what: Launch): Promise<StartedProcess> {
  const { place, placed, release, prepared, apps, port, startId } = what
  const environment = environmentOf({
    own: machine.environment,
    prepared: prepared.environment,
    kind: release.kind,
    memoryMb: placed.memoryMb,
    apps,
    port,
    tag: tagOf(machine.id, place, startId),
  })
  const lock = placed.single ? singleLock(place) : undefined
  const { command, directory } = prepared
  return machine.processes.start({ place, command, directory, environment, lock })
}
