/** The routes `/livez`, `/readyz` and `/metrics`, which servers and embedded nodes share. */
import type { NodeStatus } from '../api/index.ts'
import { plain } from './answers.ts'
import type { Answer, Routes } from './answers.ts'

export interface MonitoringSources {
  /** Facts of the node; undefined while the node is being opened. */
  status(): NodeStatus | undefined
  readonly metrics: { readonly contentType: string; render(): Promise<string> }
}

export const monitoringRoutes: Routes<MonitoringSources> = {
  '/livez': liveness,
  '/readyz': readiness,
  async '/metrics'(sources) {
    return { status: 200, type: sources.metrics.contentType, body: await sources.metrics.render() }
  },
}

export function liveness(sources: MonitoringSources): Answer {
  return sources.status()?.role === 'stopped' ? plain(503, 'stopped') : plain(200, 'ok')
}

export function readiness(sources: MonitoringSources, query: URLSearchParams): Answer {
  const reason = firstProblem(sources.status())
  const code = reason === undefined ? 200 : 503
  if (!query.has('verbose')) return plain(code, reason ?? 'ok')
  const lines = checks(sources.status()).map(({ name, problem }) =>
    problem === undefined ? `[+] ${name} ok` : `[-] ${name} failed: ${problem}`,
  )
  return plain(code, [...lines, code === 200 ? 'ready' : 'not ready'].join('\n'))
}

interface Check {
  readonly name: string
  readonly problem: string | undefined
}

function checks(status: NodeStatus | undefined): readonly Check[] {
  if (status === undefined) return [{ name: 'node', problem: 'not running' }]
  const member = !['bootstrapping', 'joining', 'stopped'].includes(status.role)
  return [
    { name: 'member', problem: member ? undefined : `the node is ${status.role}: ${status.waiting}` },
    { name: 'leader', problem: status.leader === '' ? whyLeaderless(status) : undefined },
    { name: 'serving', problem: status.ready ? undefined : status.waiting || 'not caught up yet' },
  ]
}

/** A member that is suspended or stalled may know no leader for that very reason, so its own reason is added. */
function whyLeaderless({ waiting }: NodeStatus): string {
  const problem = 'no leader is known'
  return waiting === '' || waiting.startsWith(problem) ? problem : `${problem}: ${waiting}`
}

/** Why a node is not ready; undefined if it is. */
export function firstProblem(status: NodeStatus | undefined): string | undefined {
  return checks(status).find(({ problem }) => problem !== undefined)?.problem
}
