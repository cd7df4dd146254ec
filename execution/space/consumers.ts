/** Says in words what takes the room of a state, for refusals and warnings. No key is named, since any user may read this. */
import { prefixEnd } from '../../base/index.ts'
import { queueTag } from '../format/reserved.ts'
import type { State } from '../keys/state.ts'
import type { MeasuredParts } from './footprint.ts'
import { itemBytes } from './growth.ts'
import type { Space } from './space.ts'

const nouns = {
  keys: 'keys',
  documents: 'documents',
  streams: 'streams',
  leases: 'leases',
  history: 'history',
  orphanedLeases: 'leases of deleted keys',
} as const

/** Each refusal is explained, so no more keys than this are measured for one. */
const measuredKeysMax = 1000

type Kind = keyof typeof nouns
type Amounts = Readonly<Partial<Record<Kind, number>>>

/** `resource` is that of a `NoSpace`. */
export function describeConsumers(space: Space, { state, leases }: MeasuredParts, resource: unknown): string {
  const queues = shareOfQueues(state, resource === 'disk' || resource === 'quotaBytes')
  if (resource === 'memory')
    return `Beside what the process and any application in it need, the state takes ${listed(space.footprint, sizeText)}${queues}`
  const measure = resource === 'quotaKeys' ? 'count' : 'bytes'
  const { kinds } = space
  const orphanedLeases = leases.chargedOrphans * (measure === 'count' ? 1 : itemBytes)
  const amounts = {
    keys: kinds.keys[measure],
    documents: kinds.documents[measure],
    streams: kinds.streams[measure],
    leases: kinds.leases[measure] - orphanedLeases,
    orphanedLeases,
  }
  const advice = orphanedLeases === 0 ? '' : ' (leases of deleted keys count until "nitrostate member finish-upgrade")'
  if (resource !== 'disk')
    return `The quota counts ${listed(amounts, measure === 'count' ? String : sizeText)}${queues}${advice}`
  const onDisk = listed({ ...amounts, history: space.historyBytes }, sizeText)
  return `Beside the log and any other files on that disk, the state takes ${onDisk}${queues}`
}

function shareOfQueues({ index, keys, records }: State, inBytes: boolean): string {
  const bounds = [queueTag, prefixEnd(queueTag)] as const
  const count = index.count(...bounds)
  if (count === 0) return ''
  if (!inBytes || count > measuredKeysMax) return ` (${count} of the ${index.size} keys belong to job queues)`
  let bytes = 0
  index.ascend(...bounds, (key) => {
    bytes += records.length(keys.record(key))
    return true
  })
  return ` (${sizeText(bytes)} of the keys belong to job queues)`
}

/** The largest comes first. */
function listed(amounts: Amounts, show: (amount: number) => string): string {
  const parts = (Object.keys(nouns) as Kind[])
    .map((kind) => ({ noun: nouns[kind], amount: amounts[kind] ?? 0 }))
    .filter(({ amount }) => amount > 0)
    .sort((a, b) => b.amount - a.amount)
  return parts.map(({ noun, amount }) => `${show(amount)} for ${noun}`).join(', ') || 'nothing'
}

function sizeText(bytes: number): string {
  if (bytes < 10 << 10) return `${Math.ceil(bytes)} bytes`
  return bytes < 10 << 20 ? `${Math.round(bytes / 2 ** 10)} KiB` : `${Math.round(bytes / 2 ** 20)} MiB`
}
