/**
 * Finds jobs that wait in one namespace while the workers of their queue are in another. The cluster keeps no record of
 * idle workers, so this goes by jobs that nobody takes, and by what else is known of the other namespaces.
 */
import type { Clock } from '../../base/index.ts'
import type { Auth, Engine, RequestOptions } from '../api/index.ts'
import type { QueueStatus } from './api.ts'
import { QueueInspector, listQueues } from './inspector.ts'

/** An idle worker takes a job much sooner. */
export const unservedAfterMs = 4_000

export const namespaceOf = (queue: string): string => queue.slice(0, queue.indexOf('/'))
export const nameOf = (queue: string): string => queue.slice(queue.indexOf('/') + 1)

export class UnservedQueues {
  private readonly cluster: { readonly engine: Engine; readonly auth: Auth }
  private readonly clock: Clock
  private readonly options: RequestOptions

  constructor(cluster: UnservedQueues['cluster'], clock: Clock, options: RequestOptions) {
    this.cluster = cluster
    this.clock = clock
    this.options = options
  }

  status(queue: string): Promise<QueueStatus> {
    return new QueueInspector(this.cluster.engine, queue, this.clock).status(this.options)
  }

  /** Whether jobs have been waiting in a queue that seems to have no worker. */
  async isUnserved(queue: string): Promise<boolean> {
    const inspector = new QueueInspector(this.cluster.engine, queue, this.clock)
    const { waiting, running, delayed, oldestAgeMs, paused } = await this.status(queue)
    if (paused || waiting === 0 || running > 0 || oldestAgeMs < unservedAfterMs) return false
    // Jobs also wait while an earlier one with their key waits for its next attempt.
    const { jobs } = delayed === 0 ? { jobs: [] } : await inspector.jobs('delayed', this.options)
    return !jobs.some(({ key, attempts }) => key !== undefined && attempts > 0)
  }

  /** The queues of other namespaces that have the same name. Throws `PermissionDenied`. */
  async namesakes(queue: string): Promise<readonly string[]> {
    const all = await listQueues(this.cluster.engine, '', this.options)
    return all.filter((one) => one !== queue && nameOf(one) === nameOf(queue))
  }

  /** A warning, if the queue has no worker and its workers may be elsewhere. Throws `PermissionDenied`. */
  async warning(queue: string): Promise<string | undefined> {
    if (!(await this.isUnserved(queue))) return undefined
    const namesakes = await this.namesakes(queue)
    const served: string[] = []
    for (const one of namesakes) if (!(await this.isUnserved(one))) served.push(one)
    // A worker may have created no queue, as in a full cluster, but its service is a user.
    const names = namesakes.length > 0 ? served : await this.cluster.auth.userList(this.options)
    const others = new Set(names.filter((one) => one.includes('/')).map(namespaceOf))
    for (const one of [namespaceOf(queue), 'nitro']) others.delete(one)
    return others.size === 0 ? undefined : unservedWarning(queue, [...others])
  }
}

export function unservedWarning(queue: string, namespaces: readonly string[]): string {
  return (
    `jobs wait in ${queue}, and no worker takes them. Workers in the namespace ${namespaces.slice(0, 5).join(' or ')} ` +
    `do not see them: add and run these jobs in one namespace, as in node.queue('${queue}'), or give apps the same option namespace`
  )
}
