/**
 * Fills real servers that have small disks and small heaps. No member may die, each refusal must name its cause, and
 * deleting must bring service back without a restart. The disks are file systems in memory, in a mount namespace of
 * this script's own, so it needs Linux and `unshare`.
 *
 * Parts, of which any can be named: `keys`, `long-keys`, `rewrites`, `events`, `documents` and `leases` fill the same
 * three members in turn. `upkeep` checks what goes on in a full cluster. In `small-heap` and `small-disk` one member
 * has less room than the others. `container` limits the whole process, and `bft` runs the other protocol. In
 * `keys-on-disk` the deletes write as much as the keys took. In `cache-disk` and `cache-heap` a cache must give way to logins.
 */
import { join } from 'node:path'
import { cacheGivesWay } from './exhaustion/cache.ts'
import { fillAndFree, oneSmallMember, upkeep } from './exhaustion/checks.ts'
import { fillers } from './exhaustion/fillers.ts'
import type { Filler } from './exhaustion/fillers.ts'
import { SmallCluster, enterMountNamespace } from './exhaustion/small-cluster.ts'
import type { Layout } from './exhaustion/small-cluster.ts'
import { chosenParts, main } from './harness/index.ts'
import type { Report } from './harness/index.ts'

const small = { heapMb: 80, diskMb: 96 }
const large = { heapMb: 512, diskMb: 1024 }
const smallHeap = { heapMb: small.heapMb, diskMb: 160 }
const cacheHeap = { ...large, heapMb: 128 }
const smallDisk = { ...large, diskMb: small.diskMb }
const contained = { ...large, containerMb: 256 }
const three: Layout = { members: [small, small, small] }

type Check = (report: Report, servers: SmallCluster, filler: Filler) => Promise<void>

const parts: Readonly<Record<string, readonly [Layout, Check, ...Filler[]]>> = {
  keys: [three, fillAndFree, fillers.keys],
  'long-keys': [three, fillAndFree, fillers.longKeys],
  rewrites: [three, fillAndFree, fillers.rewrites],
  events: [three, fillAndFree, fillers.events],
  documents: [three, fillAndFree, fillers.documents],
  leases: [three, fillAndFree, fillers.leases],
  'keys-on-disk': [
    { members: [smallDisk, smallDisk, smallDisk] },
    fillAndFree,
    { ...fillers.longKeys, resource: 'disk' },
  ],
  upkeep: [{ members: [smallHeap, smallHeap, smallHeap] }, upkeep, fillers.longKeys],
  'small-heap': [{ members: [smallHeap, large, large] }, oneSmallMember, fillers.longKeys],
  'small-disk': [{ members: [smallDisk, large, large] }, oneSmallMember, fillers.values],
  'cache-disk': [{ members: [smallDisk, smallDisk, smallDisk] }, cacheGivesWay, fillers.values],
  'cache-heap': [{ members: [cacheHeap, cacheHeap, cacheHeap] }, cacheGivesWay, fillers.keys],
  container: [{ members: [contained] }, fillAndFree, fillers.longKeys, fillers.keys],
  // With the vote log, a small disk would be short before long keys have filled the heap.
  bft: [
    { members: [smallHeap, smallHeap, smallHeap, smallHeap], consensus: 'bft' },
    fillAndFree,
    fillers.longKeys,
    fillers.values,
  ],
}

const { chosen } = chosenParts('exhaustion', parts)
await enterMountNamespace('exhaustion')
await main('exhaustion', async ({ report, directory }) => {
  let servers: SmallCluster | undefined
  try {
    for (const [name, [layout, check, ...used]] of chosen) {
      report.section(name)
      if (servers?.layout !== layout || servers.dead.length > 0) {
        await servers?.close()
        servers = await SmallCluster.start(join(directory, name), layout)
      }
      for (const filler of used) await check(report, servers, filler)
    }
  } finally {
    await servers?.close()
  }
})
