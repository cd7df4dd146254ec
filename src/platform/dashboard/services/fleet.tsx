/**
 * Provides the dashboard with live lists of the selected namespace's services and of the hosts, limited to those that
 * the user may read.
 */
import { createContext } from 'preact'
import type { ComponentChildren, VNode } from 'preact'
import { useContext, useMemo } from 'preact/hooks'
import { text } from '../../../../base/index.ts'
import type { Entry } from '../../../api/index.ts'
import * as keys from '../../runner/codec.ts'
import { hostsIn, servicesIn } from '../../runner/deploy/index.ts'
import type { HostState } from '../../runner/deploy/index.ts'
import { servicesPrefix } from '../../service/codec.ts'
import { useFollow, usePoll } from '../components/live.ts'
import type { Live } from '../components/live.ts'
import { useSession } from '../session/session.ts'
import type { Session } from '../session/session.ts'
import { committed } from '../session/current-user.ts'
import { servicesOf } from './model.ts'
import type { Service } from './model.ts'

export interface Fleet {
  /** Undefined until they are read. */
  readonly services: readonly Service[] | undefined
  /** Undefined until loaded, and if the user may not read hosts. */
  readonly hosts: readonly HostState[] | undefined
  readonly seesHosts: boolean
  /** The id of the cluster in which services may run, if one is written. */
  readonly runsIn: string | undefined
  readonly error: unknown
}

const FleetContext = createContext<Fleet | undefined>(undefined)

export const useFleet = (): Fleet => useContext(FleetContext) as Fleet

type LiveEntries = Live<ReadonlyMap<string, Entry>>

/** Follows three prefixes if all may be read, and none otherwise. */
function useFollowAll(
  { client, may }: Session,
  all: readonly [string, string, string],
): [boolean, LiveEntries, LiveEntries, LiveEntries] {
  const isSeen = all.every((prefix) => may('read', { prefix }))
  const [first, second, third] = isSeen ? all : []
  return [isSeen, useFollow(client.store, first), useFollow(client.store, second), useFollow(client.store, third)]
}

/**
 * Returns the readable sub-prefixes of the registry. A user who may call only some services can read only their
 * entries.
 */
function partsOf({ may, permissions }: Session, prefix: string): readonly string[] {
  if (may('read', { prefix })) return ['']
  const own = permissions.map(({ key }) => text(key)).filter((key) => key.startsWith(prefix) && key.endsWith('/'))
  return [...new Set(own)].filter((key) => may('read', { prefix: key })).map((key) => key.slice(prefix.length))
}

export function FleetProvider({ children }: { readonly children: ComponentChildren }): VNode {
  const session = useSession()
  const { client, namespace, may } = session
  const own = [keys.wantedPrefix(namespace), keys.progressPrefix(namespace), keys.reportsPrefix(namespace)] as const
  const [, wanted, progress, reports] = useFollowAll(session, own)
  const registry = useFollow(client.store, servicesPrefix(namespace), partsOf(session, servicesPrefix(namespace)))
  const services = useMemo(() => {
    if (!wanted.value || !progress.value || !reports.value || !registry.value) return undefined
    const entries = { wanted: wanted.value, progress: progress.value, reports: reports.value }
    return servicesOf(servicesIn(namespace, entries), registry.value)
  }, [wanted.value, progress.value, reports.value, registry.value])

  const [seesHosts, known, drained, placed] = useFollowAll(session, [
    keys.hostsPrefix,
    keys.drainedPrefix,
    keys.placedPrefix(),
  ])
  const hosts = useMemo(() => {
    if (!seesHosts || !known.value || !drained.value || !placed.value) return undefined
    return hostsIn({ hosts: known.value, drained: drained.value, placements: placed.value })
  }, [seesHosts, known.value, drained.value, placed.value])

  const seesRunsIn = may('read', keys.runsInKey)
  const runsIn = usePoll(
    async (signal) =>
      seesRunsIn ? (await client.store.get(keys.runsInKey, { ...committed, signal }))?.text() : undefined,
    [client, seesRunsIn],
  ).value
  const error = [wanted, progress, reports, registry, known, drained, placed].find(
    (one) => one.error !== undefined,
  )?.error
  const fleet = useMemo(
    () => ({ services, hosts, seesHosts, runsIn, error }),
    [services, hosts, seesHosts, runsIn, error],
  )
  return <FleetContext.Provider value={fleet}>{children}</FleetContext.Provider>
}
