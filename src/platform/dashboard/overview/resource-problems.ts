/** Detects quotas, disks and memory that run out, and disks that hang, for the dashboard's Overview page. */
import type { NodeStatus, Shortage, SpaceStatus } from '../../../api/index.ts'
import { bytesText, countText, durationText } from '../components/format.ts'
import { spaceOf } from './cluster-status.ts'
import type { Finding } from './problem.ts'

/** As in the alerts for Prometheus. There is none for the heap, because a single reading of it may be mostly garbage. */
const thresholds = { quotaShare: 0.8, diskShare: 0.25, diskBytes: 5 * 2 ** 30, hungWriteMs: 2000 } as const

const diskRemedy = 'Delete data or other files on that disk, or enlarge it. No restart is needed.'

export function resourceProblems(statuses: readonly NodeStatus[]): readonly Finding[] {
  const space = spaceOf(statuses)
  const shortages = space?.shortages ?? []
  const isReported = ({ name }: NodeStatus): boolean =>
    shortages.some(({ member, resource }) => member === name && resource === 'disk')
  return [
    ...(space === undefined ? [] : quotaProblems(space)),
    ...shortages.map(shortageProblem),
    ...statuses.filter((one) => !isReported(one)).flatMap(fillingDisk),
    ...statuses.flatMap(hungWrite),
  ]
}

function quotaProblems({ bytes, keys, quotaBytes, quotaKeys, reachedQuotas }: SpaceStatus): readonly Finding[] {
  const quotas = [
    { id: 'quotaBytes', unit: 'bytes', used: bytes, limit: quotaBytes, show: bytesText },
    { id: 'quotaKeys', unit: 'keys', used: keys, limit: quotaKeys, show: countText },
  ] as const
  return quotas.flatMap(({ id, unit, used, limit, show }): readonly Finding[] => {
    const isReached = reachedQuotas.includes(id)
    if (!isReached && (limit === 0 || used <= thresholds.quotaShare * limit)) return []
    const effect = isReached ? 'New data is refused; reads and deletes go on.' : 'At the quota, new data is refused.'
    return [
      {
        id,
        tone: isReached ? 'bad' : 'warn',
        what: `The state is ${isReached ? 'at' : 'near'} its quota of ${unit}`,
        follows: `It has ${show(used)} of ${show(limit)}. ${effect}`,
        helps: 'Delete data, or raise the quota if the members have the disk space and the memory.',
        command: ['nitrostate', 'config', 'cluster', 'set', `quota-${unit}`, 'VALUE'],
      },
    ]
  })
}

function shortageProblem({ member, resource, blocksGrowth }: Shortage): Finding {
  return {
    id: `short/${resource}/${member}`,
    tone: blocksGrowth ? 'bad' : 'warn',
    what: `${member} is short of ${resource === 'disk' ? 'disk space' : 'memory'}`,
    follows: blocksGrowth
      ? 'The cluster refuses new data and shortens its history; reads and deletes go on.'
      : 'The cluster takes new data as long as a quorum has room.',
    helps: resource === 'disk' ? diskRemedy : 'Delete data, or restart the member with more memory.',
  }
}

function fillingDisk({ name, disk }: NodeStatus): readonly Finding[] {
  if (disk === undefined || disk.freeBytes >= Math.min(thresholds.diskBytes, thresholds.diskShare * disk.totalBytes))
    return []
  const follows = `It has ${bytesText(disk.freeBytes)} of ${bytesText(disk.totalBytes)} free.`
  return [{ id: `disk/${name}`, tone: 'warn', what: `The disk of ${name} is nearly full`, follows, helps: diskRemedy }]
}

function hungWrite({ name, pendingWriteMs = 0 }: NodeStatus): readonly Finding[] {
  if (pendingWriteMs < thresholds.hungWriteMs) return []
  return [
    {
      id: `write/${name}`,
      tone: 'bad',
      what: `The disk of ${name} hangs`,
      follows: `A write has been pending for ${durationText(pendingWriteMs)}.`,
      helps: "Look at its volume and the kernel's log. The member goes on by itself when the write ends.",
    },
  ]
}
