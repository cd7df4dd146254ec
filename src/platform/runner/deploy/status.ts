/** Summarizes a service's status, source and exit cause for display in the CLI and the dashboard. */
import { keepsCrashing, stableMs } from '../state/crashes.ts'
import type { ExitStatus, Report, Source } from '../state/model.ts'
import type { ServiceState } from './reading.ts'

/** `waiting` means that the planner has not processed the last change yet. */
export type Condition =
  | 'waiting'
  | 'failed'
  | 'stopped'
  | 'stopping'
  | 'starting'
  | 'updating'
  | 'down'
  | 'degraded'
  | 'running'

export function readyOf({ instances }: ServiceState): number {
  return instances.filter(({ state }) => state === 'ready').length
}

export function conditionOf(service: ServiceState): Condition {
  const { wanted, progress, revision, instances } = service
  if (progress?.revision !== revision) return 'waiting'
  if (progress.state === 'failed' || wanted === undefined) return 'failed'
  if (!wanted.running || wanted.instances === 0) return instances.length === 0 ? 'stopped' : 'stopping'
  if (progress.state === 'moving') return progress.good === 0 ? 'starting' : 'updating'
  const ready = readyOf(service)
  if (ready === 0) return 'down'
  return ready < (wanted.instances === 'each host' ? instances.length : wanted.instances) ? 'degraded' : 'running'
}

export function stateText({ state, isHung }: Report): Report['state'] | 'hung' {
  return isHung === true ? 'hung' : state
}

/** Describes an instance of the desired release that keeps crashing, even if it is ready at the moment. */
export function crashLoopOf({ wanted, instances }: ServiceState, nowMs: number): string | undefined {
  const found = instances.find(
    (one) => one.release === wanted?.release && keepsCrashing(one) && nowMs - (one.last?.at ?? 0) < stableMs,
  )
  return found && `instance ${found.instance} of release ${found.release} has crashed ${found.crashes} times`
}

export function sourceText(source: Source): string {
  if ('folder' in source) return `folder ${source.folder.slice(0, 12)}`
  if ('npm' in source) return `npm:${source.npm}`
  return `${source.git}#${source.commit.slice(0, 12)}${source.path === '' ? '' : `:${source.path}`}`
}

export function causeOf({ code, signal, failedLiveness, wasHung }: ExitStatus): string {
  const how = signal ?? (code === null ? 'an unknown code' : `exit code ${code}`)
  if (wasHung === true) return `${how} because the app hung`
  return failedLiveness === true ? `${how} after failed liveness probes` : how
}
