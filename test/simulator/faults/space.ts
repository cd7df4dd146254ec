/** The faults that leave a cluster short of room: disks that another program fills, quotas, and bounds of the history. */
import { below } from '../../../base/index.ts'
import { dataDir } from '../../../src/testing/cluster/member.ts'
import type { Fault, FaultContext } from './fault.ts'

const capacityBytes = 4 << 20
/** The shares of a disk that the other program leaves to the member, reserve included. The last makes the member full. */
const leftShares = [0.25, 0.125, 0.058]
const fillEveryMs = 100
/** Within this time a member notices the size of its disk, and writes its reserve. */
export const reserveMs = 1_500

/**
 * Makes a member's disk small. After `delayMs` another program fills it, and also takes room that the member releases
 * from its reserve. Returns the function that deletes the files of that program.
 */
export function fillDisk(
  { cluster, random, after }: FaultContext,
  name: string,
  delayMs: number,
  shares: readonly number[] = leftShares,
): () => void {
  const { disk } = cluster.member(name)
  const { space } = disk
  const dataBytes = space.usedBytes - (disk.image().get(`${dataDir}/reserve`)?.length ?? 0)
  space.capacityBytes = Math.max(capacityBytes, 8 * dataBytes)
  let wantedBytes = Math.floor(space.capacityBytes * (1 - random.pick(shares))) - dataBytes
  const fill = (): void => {
    if (space.foreignBytes >= wantedBytes) return
    space.foreignBytes = Math.min(wantedBytes, space.capacityBytes - space.usedBytes)
    if (wantedBytes > space.capacityBytes) disk.exhaustedMs = cluster.time.nowMs
    after(fillEveryMs, fill)
  }
  after(delayMs, fill)
  return () => {
    wantedBytes = 0
    space.foreignBytes = 0
  }
}

/** A negative share also takes what the member frees, so that its writes have to wait. */
function fillForAWhile(context: FaultContext, name: string): void {
  const { random, after } = context
  const delayMs = random.pick([0, reserveMs])
  after(delayMs + random.between(1_000, 6_000), fillDisk(context, name, delayMs, [...leftShares, -1]))
}

export const diskFills: Fault = (context) => fillForAWhile(context, context.name)

export const allDisksFill: Fault = (context) => {
  for (const name of context.cluster.names) fillForAWhile(context, name)
}

/** Sets a quota for a while. Some quotas are below the size of the state, and some are reached later or never. */
export const quota: Fault = ({ settings, random, after }) => {
  settings.change(random.chance(0.5) ? { quotaKeys: 1 + below(random, 30) } : { quotaBytes: 1 + below(random, 3_000) })
  after(random.between(500, 5_000), () => settings.change({ quotaKeys: null, quotaBytes: null }))
}

/** Changes the bounds of the history for the rest of the run. */
export const historySettings: Fault = ({ settings, random }) => {
  settings.change({
    historyRevisions: random.pick([null, 0, 40]),
    historyMs: random.pick([null, 3_000]),
    historyBytes: random.pick([null, 0, 1_000]),
  })
}
