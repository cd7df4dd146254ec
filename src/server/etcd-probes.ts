/** The paths and parameters that probes written for etcd ask for. */
import type { NodeStatus } from '../api/index.ts'
import { firstProblem, json, liveness, plain, readiness } from '../monitoring/internal.ts'
import type { Answer, MonitoringSources, Routes } from '../monitoring/internal.ts'
import { noSpaceMembers } from '../platform/gateway/etcd/index.ts'

/** etcd's checks by name. Each returns the reason why it fails, or undefined. */
const checks = {
  data_corruption: (status) => (status?.divergence === undefined ? undefined : 'alarm activated: CORRUPT'),
  // Only a node that has a state reports its space.
  serializable_read: (status) =>
    status?.space === undefined || status.role === 'stopped' ? firstProblem(status) : undefined,
  linearizable_read: firstProblem,
  non_learner: (status) => (status?.role === 'learner' ? 'the member is a learner' : undefined),
} satisfies Record<string, (status: NodeStatus | undefined) => string | undefined>

type CheckName = keyof typeof checks

export const probeRoutes: Routes<MonitoringSources> = {
  '/health'(sources, query) {
    const status = sources.status()
    const read = query.get('serializable') === 'true' ? checks.serializable_read : checks.linearizable_read
    const alarm = (name: string, isRaised: boolean): string | undefined =>
      isRaised && !query.getAll('exclude').includes(name) ? `ALARM ${name}` : undefined
    const reason =
      alarm('NOSPACE', status !== undefined && noSpaceMembers(status).length > 0) ??
      read(status) ??
      alarm('CORRUPT', status?.divergence !== undefined)
    if (reason !== undefined) return json(503, { health: 'false', reason })
    return json(200, { health: 'true', reason: '' })
  },
  '/readyz'(sources, query) {
    const excluded = query.getAll('exclude')
    if (!excluded.includes('linearizable_read')) return readiness(sources, query)
    const left = (['data_corruption', 'serializable_read'] as const).filter((name) => !excluded.includes(name))
    return answerChecks(left, sources, query)
  },
  '/livez/serializable_read': liveness,
  '/readyz/data_corruption': (sources, query) => answerChecks(['data_corruption'], sources, query),
  '/readyz/serializable_read': (sources, query) => answerChecks(['serializable_read'], sources, query),
  '/readyz/linearizable_read': (sources, query) => answerChecks(['linearizable_read'], sources, query),
  '/readyz/non_learner': (sources, query) => answerChecks(['non_learner'], sources, query),
}

function answerChecks(names: readonly CheckName[], sources: MonitoringSources, query: URLSearchParams): Answer {
  const status = sources.status()
  const results = names.map((name) => ({ name, problem: checks[name](status) }))
  const lines = results.map(({ name, problem }) =>
    problem === undefined ? `[+]${name} ok` : `[-]${name} failed: ${problem}`,
  )
  if (results.some(({ problem }) => problem !== undefined)) return plain(503, lines.join('\n'))
  return plain(200, [...(query.has('verbose') ? lines : []), 'ok'].join('\n'))
}
