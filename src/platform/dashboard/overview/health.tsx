/**
 * Tracks the cluster's status and problems while the dashboard is open, so that the navigation bar can show their count
 * on every page.
 */
import { createContext } from 'preact'
import type { ComponentChildren, VNode } from 'preact'
import { useContext, useMemo, useRef } from 'preact/hooks'
import { systemClock } from '../../../../base/index.ts'
import { mayRunIn } from '../../runner/codec.ts'
import { useLive, usePoll } from '../components/live.ts'
import { useFleet } from '../services/fleet.tsx'
import { useSession } from '../session/session.ts'
import { pollMembers } from './poll-members.ts'
import { clusterProblems } from './cluster-problems.ts'
import { statusesOf } from './cluster-status.ts'
import type { Cluster } from './cluster-status.ts'
import { jobProblems } from './job-problems.ts'
import { joined, withFirstSeen } from './problem.ts'
import type { Problem } from './problem.ts'
import { serviceProblems } from './service-problems.ts'

export interface Health {
  /** Undefined until the members were asked. */
  readonly cluster: Cluster | undefined
  /** The worst first. */
  readonly problems: readonly Problem[]
}

const HealthContext = createContext<Health>({ cluster: undefined, problems: [] })

export const useHealth = (): Health => useContext(HealthContext)

export function HealthProvider({ children }: { readonly children: ComponentChildren }): VNode {
  const { client, isRoot } = useSession()
  const { services, hosts, runsIn } = useFleet()
  const cluster = useLive<Cluster>((feed) => pollMembers(client, feed), [client]).value
  const jobs = usePoll(
    async (signal) => (isRoot ? client.sync.jobs({ consistency: 'committed', signal }) : []),
    [client, isRoot],
  ).value
  const seen = useRef<Partial<Record<'cluster' | 'services' | 'jobs', readonly Problem[] | undefined>>>({})
  const health = useMemo(() => {
    const now = systemClock.wallMs()
    const clusterId = cluster && statusesOf(cluster).find((one) => one.clusterId !== '')?.clusterId
    const standsStill = clusterId !== undefined && !mayRunIn(clusterId, runsIn)
    const { current } = seen
    current.cluster = cluster && withFirstSeen(clusterProblems(cluster), current.cluster, now)
    current.services =
      services && withFirstSeen(serviceProblems({ services, hosts, standsStill, now }), current.services, now)
    current.jobs = jobs && withFirstSeen(jobProblems(jobs), current.jobs, now)
    const all = [...joined(current.cluster ?? [], current.services ?? []), ...(current.jobs ?? [])]
    return { cluster, problems: withFirstSeen(all, all, now) }
  }, [cluster, services, hosts, runsIn, jobs])
  return <HealthContext.Provider value={health}>{children}</HealthContext.Provider>
}
