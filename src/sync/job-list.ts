/** Implements `sync.jobs`, which joins the records of scheduled jobs with their locks. Members of every release answer its queries. */
import { compareBytes, emptyBytes, equalBytes, isNitroError, latin1 } from '../../base/index.ts'
import { syncCellKey, syncKinds } from '../../execution/codec.ts'
import type { SyncResource } from '../../execution/codec.ts'
import type { JobListOptions, JobStatus, ReadOptions } from '../api/index.ts'
import { Cell } from './cell.ts'
import { decodeJobRecord, isOverdue, withoutRunner } from './job-record.ts'
import type { JobRecord } from './job-record.ts'
import { filterOf, hasPrefix, pageSize, readResources, storedCells } from './listing.ts'
import type { NameFilter } from './listing.ts'
import { partyOf } from './names.ts'
import type { SyncPorts } from './ports.ts'

interface StoredJob {
  readonly resource: SyncResource
  readonly record: JobRecord
}

const idOf = (resource: SyncResource): string => latin1(syncCellKey(resource))

export async function listJobs(ports: SyncPorts, options: JobListOptions): Promise<readonly JobStatus[]> {
  const filter = filterOf(options)
  const { revision, resources } = await readResources(ports.engine, { ...filter, kind: syncKinds.once }, options)
  const locks = new Map(resources.map((one) => [idOf(one), one]))
  const unrecorded = resources.map((resource) => ({ resource, record: decodeJobRecord(emptyBytes) }))
  const stored = await readJobs(ports, filter, resources, options)
  const jobs = new Map<string, StoredJob>([...unrecorded, ...stored].map((one) => [idOf(one.resource), one]))
  const statuses = [...jobs].map(([id, { resource, record }]): JobStatus => {
    const { holder, waiting = 0 } = locks.get(id) ?? {}
    // A token is a revision, so a higher one belongs to a runner that came after the locks were read.
    const token = record.lastRun?.token ?? 0
    const { schedule, lastRun, failures, nextMs } =
      token === holder?.token || token > revision ? record : withoutRunner(record)
    return {
      namespace: new Uint8Array(resource.namespace),
      name: new Uint8Array(resource.name),
      schedule,
      runner: holder && partyOf(holder),
      waiting,
      lastRun,
      failures,
      nextMs,
      isOverdue: isOverdue(record, ports.clock.wallMs()),
    }
  })
  return statuses.sort((a, b) => compareBytes(a.namespace, b.namespace) || compareBytes(a.name, b.name))
}

/** Yields the records of all jobs. `range` answers the query `kv.range`. */
export async function* storedJobs(
  range: (args: Uint8Array) => Promise<Uint8Array>,
  limit = pageSize,
): AsyncGenerator<StoredJob> {
  for await (const { resource, value } of storedCells(range, syncKinds.once, limit))
    yield { resource, record: decodeJobRecord(value) }
}

async function readJobs(
  ports: SyncPorts,
  filter: NameFilter,
  held: readonly SyncResource[],
  options: ReadOptions,
): Promise<readonly StoredJob[]> {
  const { namespace, prefix } = filter
  const jobs: StoredJob[] = []
  try {
    for await (const job of storedJobs((args) => ports.engine.query('kv', 'range', args, options))) {
      const isInNamespace = namespace === undefined || equalBytes(job.resource.namespace, namespace)
      if (isInNamespace && hasPrefix(job.resource.name, filter)) jobs.push(job)
    }
    return jobs
  } catch (error) {
    if (!isNitroError(error, 'PermissionDenied') || namespace === undefined) throw error
  }
  // The permission for a name covers its cell, but no range of cells.
  for (const resource of prefix === undefined ? held : [...held, { kind: syncKinds.once, namespace, name: prefix }]) {
    const cell = await new Cell(ports, resource).read(options)
    if (cell !== undefined) jobs.push({ resource, record: decodeJobRecord(cell.value) })
  }
  return jobs
}
