/**
 * Inspects the disks of simulated members for key shares of draws (the random beacon). It verifies that old secrets are
 * erased, and detects when damage has destroyed the key.
 */
import { ByteReader, checksum32, latin1 } from '../../../../base/index.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import { dataDir } from '../../../../src/testing/cluster/member.ts'
import { VirtualProcess } from '../../../../src/testing/runtime/process.ts'
import { shareAt } from '../../../../src/testing/ports/secret-sharing.ts'

const inspectEveryMs = 250
/** How many disk stalls are allowed for between the end of a round and the erasure. */
const stalls = 4

export class ShareInspector {
  private readonly cluster: Cluster
  /** By member: its life and the round, and since when it has been running with that round applied. */
  private readonly calm = new Map<string, { readonly state: string; sinceMs: number }>()
  private readonly graceMs: number
  /** A log index at which the current ceremony was in effect. */
  private index = 0

  constructor(cluster: Cluster, stallMs: number) {
    this.cluster = cluster
    this.graceMs = 1_500 + stalls * stallMs
  }

  /** From now on searches each disk for old secrets, whenever its member has had time to erase them. */
  watch(): void {
    const { cluster } = this
    const { scheduler } = new VirtualProcess('disks', cluster.time).begin()
    cluster.watched.draws.log.listen(() => (this.index = cluster.watched.machines.highest))
    const look = (): void => {
      for (const name of cluster.names) this.look(name)
      scheduler.after(inspectEveryMs, look)
    }
    look()
  }

  /** Lets enough time pass for all disks to be searched, provided that no fault or new round intervenes. */
  searchAll(): Promise<void> {
    return this.cluster.run(this.graceMs + 2 * inspectEveryMs)
  }

  private look(name: string): void {
    const { coverage, time, watched } = this.cluster
    const { disk, lives, node, process } = this.cluster.member(name)
    const { ceremony } = watched.draws.log
    // Erasing replaces a file, which has to wait while the disk has no room at all.
    const state = `${lives} ${process.resumedMs} ${disk.exhaustedMs} ${this.index}`
    const isAble = ceremony?.round === null && !process.paused && !disk.full && !disk.failing
    const calm = this.calm.get(name)
    if (!isAble || (node?.status().appliedIndex ?? 0) < this.index) this.calm.delete(name)
    else if (calm?.state !== state) this.calm.set(name, { state, sinceMs: time.nowMs })
    else if (time.nowMs >= calm.sinceMs + this.graceMs) {
      calm.sinceMs = Infinity
      watched.draws.erased.search(name, disk.image(), this.shareOf(name))
      coverage.hit('draw: disk searched for old secrets')
    }
  }

  /** The share that a member may have. */
  private shareOf(name: string): Uint8Array | undefined {
    const { log } = this.cluster.watched.draws
    const shared = log.ceremony?.shared
    const id = shared?.members.find((one) => log.nameOf(one) === name)
    return shared && id !== undefined ? shareAt(shared.commitments, shared.members.indexOf(id) + 1) : undefined
  }

  /** Whether damage has left fewer than a threshold of shares. */
  get isKeyLost(): boolean {
    const { cluster } = this
    const { log, thresholdAmong } = cluster.watched.draws
    const members = log.ceremony?.shared?.members ?? []
    const left = cluster.names.filter((name) => {
      const share = this.shareOf(name)
      const file = cluster.member(name).disk.image().get(`${dataDir}/shares`)
      if (share === undefined || file === undefined || !latin1(file).includes(latin1(share))) return false
      return new ByteReader(file, file.length - 4).u32() === checksum32(file, 0, file.length - 4)
    })
    return left.length < thresholdAmong(members.length) && members.some((id) => log.harmed.has(log.nameOf(id)))
  }
}
