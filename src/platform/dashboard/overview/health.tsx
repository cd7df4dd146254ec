/**
 * Tracks the cluster's status and problems while the dashboard is open, so that the navigation bar can show their count
 * on every page.
 */
import { createContext } from 'preact'
import type { ComponentChildren, VNode } from 'preact'
import { useContext, useMemo, useRef } from 'preact/hooks'
import { systemClock } from '../../../../base/index.ts'
import { mayRunIn } from '../../runner/codec.ts'
import { pause, useLive } from '../components/live.ts'
import type { Live } from '../components/live.ts'
import { useFleet } from '../services/fleet.tsx'
import { servicesOf } from '../services/model.ts'
import { useSession } from '../session/session.ts'
import { pollMembers } from './poll-members.ts'
import { clusterProblems } from './cluster-problems.ts'
import { statusesOf } from './cluster-status.ts'
import type { Cluster } from './cluster-status.ts'
import { jobProblems } from './job-problems.ts'
import { joined, uncheckedProblems, withFirstSeen } from './problem.ts'
import type { Finding, Problem } from './problem.ts'
import { bullmqProblems, queueProblems } from './queue-problems.ts'
import { serviceProblems } from './service-problems.ts'
import { groupProblems, streamProblems } from './stream-problems.ts'
import {
  pauseMsAfter,
  surveyBullmq,
  surveyDeadLetters,
  surveyGroups,
  surveyJobs,
  surveyQueues,
  surveyServices,
} from './survey.ts'
import type { Survey, Surveyor } from './survey.ts'

export interface Health {
  /** Undefined until the members were asked. */
  readonly cluster: Cluster | undefined
  /** The worst first. What could not be checked is among them. */
  readonly problems: readonly Problem[]
  /** When the oldest of the checks ended, in milliseconds since 1970; undefined until each has ended once. */
  readonly checkedAt: number | undefined
}

const retryMs = 2000

const HealthContext = createContext<Health>({ cluster: undefined, problems: [], checkedAt: undefined })

export const useHealth = (): Health => useContext(HealthContext)

/** Repeats a survey. It starts anew when the user's permissions change, but not with another namespace. */
function useSurvey<T>(survey: (viewer: Surveyor, signal: AbortSignal) => Promise<Survey<T>>): Live<Survey<T>> {
  const session = useSession()
  return useLive<Survey<T>>(
    async ({ signal, show, fail }) => {
      while (!signal.aborted) {
        const result = await survey(session, signal).catch(fail)
        if (result) show(() => result)
        await pause(result ? pauseMsAfter(result) : retryMs, signal)
      }
    },
    [session.client, session.may],
  )
}

const errorOf = ({ error, value }: Live<Survey<unknown>>): unknown => error ?? value?.error

export function HealthProvider({ children }: { readonly children: ComponentChildren }): VNode {
  const { client } = useSession()
  const { hosts, runsIn, error: fleetError } = useFleet()
  const cluster = useLive<Cluster>((feed) => pollMembers(client, feed), [client]).value
  const services = useSurvey(surveyServices)
  const jobs = useSurvey(surveyJobs)
  const queues = useSurvey(surveyQueues)
  const bullmq = useSurvey(surveyBullmq)
  const letters = useSurvey(surveyDeadLetters)
  const groups = useSurvey(surveyGroups)
  const seen = useRef(new Map<string, readonly Problem[]>())
  const health = useMemo(() => {
    const now = systemClock.wallMs()
    const dated = (kind: string, findings: readonly Finding[] | undefined): readonly Problem[] => {
      if (findings === undefined) return []
      const problems = withFirstSeen(findings, seen.current.get(kind), now)
      seen.current.set(kind, problems)
      return problems
    }
    const clusterId = cluster && statusesOf(cluster).find((one) => one.clusterId !== '')?.clusterId
    const standsStill = clusterId !== undefined && !mayRunIn(clusterId, runsIn)
    const running = services.value && servicesOf(services.value.found, new Map())
    const found = [
      ...joined(
        dated('cluster', cluster && clusterProblems(cluster)),
        dated('services', running && serviceProblems({ services: running, hosts, standsStill, now })),
      ),
      ...dated('jobs', jobs.value && jobProblems(jobs.value.found)),
      ...dated('queues', queues.value && queueProblems(queues.value.found)),
      ...dated('bullmq', bullmq.value && bullmqProblems(bullmq.value.found)),
      ...dated('letters', letters.value && streamProblems(letters.value.found)),
      ...dated('groups', groups.value && groupProblems(groups.value.found, now)),
    ]
    const errors = {
      Services: errorOf(services) ?? fleetError,
      'Scheduled jobs': errorOf(jobs),
      Queues: errorOf(queues),
      'Queues of BullMQ': errorOf(bullmq),
      'Dead letters': errorOf(letters),
      'Groups of streams': errorOf(groups),
    }
    const all = [...found, ...dated('unchecked', uncheckedProblems(errors, found))]
    const oldest = Math.min(...[services, jobs, queues, bullmq, letters, groups].map(({ at }) => at))
    return { cluster, problems: withFirstSeen(all, all, now), checkedAt: oldest === 0 ? undefined : oldest }
  }, [cluster, hosts, runsIn, fleetError, services, jobs, queues, bullmq, letters, groups])
  return <HealthContext.Provider value={health}>{children}</HealthContext.Provider>
}
