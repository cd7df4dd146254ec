/** Finds the queues of a namespace that the user may read. A queue has the permissions of the stream with its name. */
import { systemClock } from '../../../../base/index.ts'
import type { Engine } from '../../../api/index.ts'
import { QueueInspector, fromStored, fullName, jobStates, listQueues, toStored } from '../../service/codec.ts'
import type { CountedJobs, QueueStatus } from '../../service/codec.ts'
import { committed } from '../session/current-user.ts'
import { pageOf, readableNames } from '../streams/listing.ts'
import type { NamePage, Viewer } from '../streams/listing.ts'

type QueueViewer = Viewer & { readonly client: { readonly engine: Engine } }

/** Its reads need no quorum. */
export function inspectorOf(viewer: QueueViewer, name: string): QueueInspector {
  const { engine } = viewer.client
  const query: Engine['query'] = (program, method, args, options) =>
    engine.query(program, method, args, { ...options, ...committed })
  return new QueueInspector({ ...engine, query }, toStored(fullName(viewer, name)), systemClock)
}

/** Returns the names with a prefix, sorted and without their namespace. */
export async function readQueueNames(viewer: QueueViewer, prefix: string, signal?: AbortSignal): Promise<string[]> {
  const { prefixes, singles } = readableNames(viewer, prefix)
  const short = (name: string): string => name.slice(fullName(viewer, '').length)
  const names: string[] = []
  for (const readable of prefixes) {
    const found = await listQueues(viewer.client.engine, toStored(readable), { ...committed, signal })
    for (const name of found) names.push(short(fromStored(name)))
  }
  for (const name of singles.map(short)) {
    if (provesQueue(await inspectorOf(viewer, name).count({ signal }))) names.push(name)
  }
  return names.sort()
}

function provesQueue(status: CountedJobs): boolean {
  return (status.lastSequence ?? 0) > 0 || status.paused === true || jobStates.some((state) => status[state] > 0)
}

/** Returns undefined if there is no such queue. During an upgrade, only the list tells that from an empty one. */
export async function readQueue(
  viewer: QueueViewer,
  name: string,
  signal?: AbortSignal,
): Promise<CountedJobs | undefined> {
  const status = await inspectorOf(viewer, name).count({ signal })
  if (provesQueue(status)) return status
  if (status.lastSequence === 0) return undefined
  const mayList = readableNames(viewer, name).prefixes.includes(fullName(viewer, name))
  return !mayList || (await readQueueNames(viewer, name, signal)).includes(name) ? status : undefined
}

export interface QueueRow extends QueueStatus {
  readonly name: string
}

export async function readQueues(
  viewer: QueueViewer,
  prefix: string,
  { from, rowsMax, signal }: { readonly from: string; readonly rowsMax: number; readonly signal?: AbortSignal },
): Promise<NamePage & { readonly rows: readonly QueueRow[] }> {
  const page = pageOf(await readQueueNames(viewer, prefix, signal), from, rowsMax)
  const rowOf = async (name: string): Promise<QueueRow> => ({
    name,
    ...(await inspectorOf(viewer, name).status({ signal })),
  })
  return { ...page, rows: await Promise.all(page.names.map(rowOf)) }
}
