/** Reads and changes jobs for the `nitrostate service queue` commands. */
import { inspect } from 'node:util'
import { NitroError, isNitroError, text } from '../../base/index.ts'
import type { Clock } from '../../base/index.ts'
import { jobStates } from '../platform/service/codec.ts'
import type { JobState, Queue, StoredJob } from '../platform/service/index.ts'
import {
  QueueInspector,
  UnservedQueues,
  json,
  listQueues,
  queueNameOf,
  queueNamespaceOf,
} from '../platform/service/tools.ts'
import type { AppScope } from './app.ts'
import { withHint } from './failure.ts'
import { Measure } from './measures.ts'
import type { Row } from './output.ts'

export async function queueRows(scope: AppScope, clock: Clock, allNamespaces: boolean): Promise<readonly Row[]> {
  const { client, namespace, timeoutMs } = scope
  const rows: Row[] = []
  for (const queue of await listQueues(client.engine, allNamespaces ? '' : `${namespace}/`, { timeoutMs })) {
    const {
      oldestAgeMs,
      paused = false,
      ...counts
    } = await new QueueInspector(client.engine, queue, clock).status({ timeoutMs })
    const slash = queue.indexOf('/')
    rows.push({
      ...(allNamespaces && { namespace: queue.slice(0, slash) }),
      name: queue.slice(slash + 1),
      ...counts,
      oldestAgeMs: Measure.elapsed(oldestAgeMs),
      paused,
    })
  }
  return rows
}

/** What a list of queues leaves out about other namespaces, as far as the user may see them. */
export async function namespaceNotes(scope: AppScope, clock: Clock, rows: readonly Row[]): Promise<readonly string[]> {
  const { client, timeoutMs } = scope
  const notes: string[] = []
  try {
    const all = await listQueues(client.engine, '', { timeoutMs })
    const namespaces = [...new Set(all.map(queueNamespaceOf))]
    if (rows.length === 0 && all.length > 0)
      notes.push(`Other namespaces have queues: ${namespaces.join(', ')}. Use --namespace or --all-namespaces.`)
    const queues = new UnservedQueues(client, clock, { timeoutMs })
    const listed = new Set(rows.map((row) => row['name']))
    for (const queue of all.filter((one) => listed.has(queueNameOf(one)))) {
      const warning = await queues.warning(queue)
      if (warning !== undefined) notes.push(`warning: ${warning}.`)
    }
  } catch (error) {
    if (!isNitroError(error, 'PermissionDenied')) throw error
  }
  return notes
}

/** Throws `NotFound`, so that a mistyped name does not look like a queue without jobs. */
export async function existingQueue({ app, client, namespace, timeoutMs }: AppScope, name: string): Promise<Queue> {
  const queue = app.queue(name)
  const fullName = `${namespace}/${name}`
  try {
    if ((await listQueues(client.engine, fullName, { timeoutMs })).includes(fullName)) return queue
  } catch (error) {
    // The permission for a single queue does not allow listing it.
    if (isNitroError(error, 'PermissionDenied')) return queue
    throw error
  }
  throw new NitroError('NotFound', `the namespace ${namespace} has no queue ${name}`)
}

/** Throws `NotFound`. */
export async function existingJob(scope: AppScope, name: string, id: string): Promise<StoredJob> {
  const job = await (await existingQueue(scope, name)).get(id, { timeoutMs: scope.timeoutMs })
  if (job !== undefined) return job
  const error = new NitroError('NotFound', `the queue ${name} has no job ${id}`)
  throw withHint(error, `a job is gone once it has succeeded; see "nitrostate service queue jobs ${name}"`)
}

/** Throws `NotFound`, and `Conflict` for a job in another state. */
export async function changeJob(
  scope: AppScope,
  name: string,
  action: 'retry' | 'discard' | 'cancel',
  id: string,
): Promise<void> {
  if (await scope.app.queue(name)[action](id, { timeoutMs: scope.timeoutMs })) return
  const { state } = await existingJob(scope, name, id)
  const error = new NitroError('Conflict', `cannot ${action} the ${state} job ${id}`)
  throw withHint(error, 'retry and discard take failed jobs, and cancel takes waiting and delayed ones')
}

/** A table leaves out the data, and shows only the beginning of a reason. */
export async function* jobRows(scope: AppScope, name: string, only: JobState | undefined): AsyncIterable<Row> {
  const { output = 'table', timeoutMs } = scope
  const queue = await existingQueue(scope, name)
  for (const state of only === undefined ? jobStates.toReversed() : [only]) {
    let after: string | undefined
    do {
      const { jobs, next } = await queue.jobs(state, { after, timeoutMs })
      for (const job of jobs) yield output === 'table' ? summaryOf(job) : wholeJob(job)
      after = next
    } while (after !== undefined)
  }
}

const reasonLengthMax = 80

function summaryOf({ id, state, key, priority, attempts, maxAttempts, at, reason = '' }: StoredJob): Row {
  const short = reason.length > reasonLengthMax ? `${reason.slice(0, reasonLengthMax)}…` : reason
  return {
    id,
    state,
    key,
    attempts,
    at: at.toISOString(),
    reason: short,
    // Scripts read the reason as the rest of the line, so a table has these columns only if a job uses them.
    ...((priority !== undefined || maxAttempts !== undefined) && { priority, maxAttempts }),
  }
}

export function wholeJob(job: StoredJob): Row & { readonly data: Row[string] } {
  return {
    ...summaryOf(job),
    reason: job.reason,
    ...(job.stack !== undefined && { stack: job.stack }),
    ...(job.worker !== undefined && { worker: job.worker }),
    data: jsonData(job.data),
  }
}

/** Data that JSON cannot hold is shown as text, so that it does not end the list. */
function jsonData(data: unknown): Row[string] {
  try {
    return JSON.parse(text(json.encode(data, { service: '', endpoint: '', side: 'output' }))) as Row[string]
  } catch {
    return inspect(data, { depth: null, maxArrayLength: null, maxStringLength: null, breakLength: Infinity })
  }
}
