/**
 * Operator actions on the hosts that run services: list, drain and resume them, and resume services in a restored
 * backup.
 */
import { NitroError } from '../../../../base/index.ts'
import type { Entry } from '../../../api/index.ts'
import {
  drainedPrefix,
  hostsPrefix,
  mayRunIn,
  placedAt,
  placedPrefix,
  progressPrefix,
  reportKey,
  reportsPrefix,
  runsInKey,
} from '../state/keys.ts'
import type { Host, InstanceId } from '../state/model.ts'
import { readHost } from '../state/values.ts'
import type { DeployPorts } from './ports.ts'
import { readPrefix, readService, valueOf } from './reading.ts'
import { until } from './waiting.ts'

export interface HostState {
  readonly name: string
  /** Undefined while the host has no live runner. */
  readonly host: Host | undefined
  readonly isDrained: boolean
  readonly placed: readonly InstanceId[]
}

/** All hosts that have a runner or instances, or are drained, in the order of their names. */
export async function readHosts({ client: { store } }: DeployPorts): Promise<readonly HostState[]> {
  const all = (prefix: string): ReturnType<typeof readPrefix> => readPrefix(store, prefix)
  const [hosts, drained, placements] = await Promise.all([all(hostsPrefix), all(drainedPrefix), all(placedPrefix())])
  return hostsIn({ hosts, drained, placements })
}

/** Builds the host list from entries, in the form that {@link readPrefix} returns. */
export function hostsIn({
  hosts,
  drained,
  placements,
}: Readonly<Record<'hosts' | 'drained' | 'placements', ReadonlyMap<string, Entry>>>): readonly HostState[] {
  const placed = [...placements.values()].flatMap((entry) => placedAt(entry.keyText()) ?? [])
  const names = new Set([...hosts.keys(), ...drained.keys(), ...placed.map(({ host }) => host)])
  return [...names].sort().map((name) => ({
    name,
    host: valueOf(readHost, hosts.get(name)),
    isDrained: drained.has(name),
    placed: placed.filter(({ host }) => host === name),
  }))
}

async function hostNamed(ports: DeployPorts, name: string): Promise<HostState> {
  const hosts = await readHosts(ports)
  const found = hosts.find((one) => one.name === name)
  if (found !== undefined) return found
  const known = hosts.length === 0 ? 'no runner is there' : `there are ${hosts.map((one) => one.name).join(', ')}`
  throw new NitroError('NotFound', `there is no host ${name}; ${known}`)
}

/**
 * Marks the host as drained, so that it runs nothing until it is resumed. Returns the instances that were placed on it.
 * Throws `NotFound`.
 */
export async function drain(ports: DeployPorts, name: string): Promise<readonly InstanceId[]> {
  const { placed } = await hostNamed(ports, name)
  await ports.client.store.put(drainedPrefix + name, '')
  return placed
}

/**
 * Resolves when a drained host has no placements and its instances have stopped. Throws `Conflict` if it is resumed
 * first, and `NoRoom`.
 */
export async function waitUntilDrained(ports: DeployPorts, name: string, ran: readonly InstanceId[]): Promise<void> {
  const { store } = ports.client
  const namespaces = [...new Set(ran.map(({ namespace }) => namespace))]
  const prefixes = [hostsPrefix, drainedPrefix, placedPrefix(name), ...namespaces.map((one) => reportsPrefix(one))]
  await until(
    ports,
    prefixes.map((prefix) => ({ prefix })),
    async () => {
      const hosts = await readHosts(ports)
      const own = hosts.find((one) => one.name === name)
      if (own?.isDrained !== true)
        throw new NitroError('Conflict', `somebody has resumed ${name} meanwhile`, { retryable: false })
      if (own.placed.length > 0 && hosts.every(({ host }) => host === undefined)) {
        throw new NitroError('NoRoom', `no runner is there, so the instances of ${name} stay until one comes`)
      }
      if (own.placed.length > 0) return undefined
      for (const place of ran) if ((await store.get(reportKey(place))) !== undefined) return undefined
      return true
    },
  )
}

/**
 * Waits until the services of these instances are placed again or have failed. Returns a message for each service that
 * lacks instances.
 */
export function unplacedServices(ports: DeployPorts, ran: readonly InstanceId[]): Promise<readonly string[]> {
  const services = new Map(ran.map((place) => [`${place.namespace}/${place.name}`, place]))
  const namespaces = [...new Set(ran.map(({ namespace }) => namespace))]
  const prefixes = [hostsPrefix, placedPrefix(), ...namespaces.map(progressPrefix)].map((prefix) => ({ prefix }))
  return until(ports, prefixes, async () => {
    const hosts = await readHosts(ports)
    const placed = hosts.flatMap((host) => host.placed.map(({ namespace, name }) => `${namespace}/${name}`))
    const isPlanned = hosts.some(({ host }) => host !== undefined)
    const sentences: string[] = []
    for (const [name, place] of services) {
      const { wanted, progress } = await readService(ports.client.store, place)
      if (wanted?.running !== true || wanted.instances === 'each host') continue
      const count = wanted.single ? Math.min(1, wanted.instances) : wanted.instances
      if (placed.filter((one) => one === name).length >= count) continue
      if (isPlanned && progress?.state !== 'failed') return undefined
      sentences.push(
        `${name}: ${progress?.failure?.code === 'NoRoom' ? progress.failure.message : 'it lacks instances'}`,
      )
    }
    return sentences
  })
}

/** Lets a drained host run services again. Throws `NotFound`. */
export async function resume(ports: DeployPorts, name: string): Promise<void> {
  await hostNamed(ports, name)
  await ports.client.store.delete(drainedPrefix + name)
}

/** Whether services are paused because the cluster was restored from a backup. */
export async function isPausedAfterRestore({ client: { admin, store } }: DeployPorts): Promise<boolean> {
  const [{ clusterId }, runsIn] = await Promise.all([admin.status(), store.get(runsInKey)])
  return !mayRunIn(clusterId, runsIn?.text())
}

/** Resumes services in a restored backup. Returns false if they were not paused. */
export async function resumeAfterRestore(ports: DeployPorts): Promise<boolean> {
  const { admin, store } = ports.client
  if (!(await isPausedAfterRestore(ports))) return false
  await store.put(runsInKey, (await admin.status()).clusterId)
  return true
}
