/** From a placement to a process. */
import { NitroError, isNitroError, messageOf } from '../../../../base/index.ts'
import { releaseKey } from '../state/keys.ts'
import type { InstancePlace, Placed, Release, ServicePlace } from '../state/model.ts'
import { readRelease } from '../state/values.ts'
import { environmentOf, tagOf } from './environment.ts'
import type { AppHosts } from './environment.ts'
import type { HostPorts, Started } from './ports.ts'
import type { Prepared } from './preparing.ts'

/** The lock of a single service. Its name lies among the keys that the services of the namespace may write. */
export function singleLock({ namespace, name }: ServicePlace): string {
  return `${namespace}/single/${name}`
}

/** Throws `BuildFailed` if the release is not there or can't be read, and what a read throws. */
export async function fetchRelease(
  { client }: HostPorts,
  service: ServicePlace,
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
  readonly place: InstancePlace
  readonly placed: Placed
  readonly release: Release
  readonly prepared: Prepared
  readonly apps: AppHosts
  readonly port: number
  readonly startId: string
}

/** Starts the process. Rejects if its command can't be run. */
export function launch({ machine }: HostPorts, what: Launch): Promise<Started> {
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
