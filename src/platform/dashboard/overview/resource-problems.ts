/** Detects quotas, disks and memory that run out, for the dashboard's Overview page. */
import type { NodeStatus, Shortage, SpaceStatus } from '../../../api/index.ts'
import { bytesText, countText } from '../components/format.ts'
import { spaceOf } from './cluster-status.ts'
import { grouped, subject } from './problem.ts'
import type { Finding } from './problem.ts'

/** As in the alerts for Prometheus. There is none for the heap, because a single reading of it may be mostly garbage. */
const thresholds = { quotaShare: 0.8, diskShare: 0.25, diskBytes: 5 * 2 ** 30 } as const

const diskRemedy = 'Delete data or other files on that disk, or enlarge it. No restart is needed.'

type Resource = Shortage['resource']

/** How a member words its reason for not being ready when it has run out. */
const exhausted: Readonly<Record<Resource, RegExp>> = { disk: /for lack of disk space/, memory: /for lack of memory/ }

/** Whether {@link resourceProblems} explains why this member is not ready, lags, or has a pending write. */
export const isOutOfRoom = ({ waiting }: NodeStatus): boolean =>
  Object.values(exhausted).some((one) => one.test(waiting))

export function resourceProblems(statuses: readonly NodeStatus[]): readonly Finding[] {
  const space = spaceOf(statuses)
  // A member that has run out may be unable to report that through the log.
  const unreported = (['disk', 'memory'] as const).flatMap((resource) =>
    statuses
      .filter(({ waiting }) => exhausted[resource].test(waiting))
      .map(({ name }): Shortage => ({ member: name, resource, blocksGrowth: false })),
  )
  const shortages = [...(space?.shortages ?? []), ...unreported]
  const isShort = ({ name }: NodeStatus): boolean =>
    shortages.some(({ member, resource }) => member === name && resource === 'disk')
  return [
    ...(space === undefined ? [] : quotaProblems(space)),
    ...grouped(shortages, (one) => one.resource).map(([resource, some]) => shortageProblem(resource, some, statuses)),
    ...fillingDisks(statuses.filter((one) => !isShort(one))),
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

function shortageProblem(resource: Resource, shortages: readonly Shortage[], statuses: readonly NodeStatus[]): Finding {
  const members = [...new Set(shortages.map(({ member }) => member))].map((name) => ({ name }))
  const blocksGrowth = shortages.some((one) => one.blocksGrowth)
  const stopped = statuses.filter(({ waiting }) => exhausted[resource].test(waiting))
  const effect = blocksGrowth
    ? 'The cluster refuses new data and shortens its history; reads and deletes go on.'
    : 'The cluster takes new data as long as enough members have room.'
  return {
    id: `short/${resource}`,
    tone: blocksGrowth || stopped.length > 0 ? 'bad' : 'warn',
    what: `${subject(members, 'is', 'are')} short of ${resource === 'disk' ? 'disk space' : 'memory'}`,
    follows: stopped.length === 0 ? effect : `${subject(stopped, 'serves', 'serve')} no clients. ${effect}`,
    helps: resource === 'disk' ? diskRemedy : 'Delete data, or restart the member with more memory.',
  }
}

function fillingDisks(statuses: readonly NodeStatus[]): readonly Finding[] {
  const disks = statuses
    .flatMap(({ name, disk }) => (disk === undefined ? [] : [{ name, ...disk }]))
    .filter((one) => one.freeBytes < Math.min(thresholds.diskBytes, thresholds.diskShare * one.totalBytes))
  const [fullest] = disks.toSorted((one, other) => one.freeBytes - other.freeBytes)
  if (fullest === undefined) return []
  const isOne = disks.length === 1
  const what = `The ${isOne ? 'disk' : 'disks'} of ${subject(disks, 'is', 'are')} nearly full`
  const follows = `${isOne ? 'It' : 'The fullest'} has ${bytesText(fullest.freeBytes)} of ${bytesText(fullest.totalBytes)} free.`
  return [{ id: 'disk', tone: 'warn', what, follows, helps: diskRemedy }]
}
