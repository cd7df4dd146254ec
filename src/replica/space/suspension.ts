/**
 * Decides when a full member stops taking entries, and when it takes them again. It has no effects of its own.
 *
 * A member is suspended only while the others are a quorum without it, so deletes always find a quorum. It cannot apply
 * those deletes, because the growth that it has no room for comes before them in the log. So when the cluster's state
 * has shrunk, it discards its own and fetches the new one. Whether that fits is found out by trying: a snapshot that
 * fills the member is given up, and tried again later.
 */
import { hasShrunk, levels } from './levels.ts'
import type { Level, Resource, StateSize } from './levels.ts'

/** What a member knows of itself and its peers. */
export interface Situation {
  readonly nowMs: number
  readonly disk: Level
  readonly memory: Level
  /** Undefined while the member has no state in memory. */
  readonly size: StateSize | undefined
  /** Whether the disk holds a state, loaded or not. */
  readonly hasStoredState: boolean
  readonly clusterSize: StateSize | undefined
  /** Whether the member's machine refuses growth, so that further entries take no memory. */
  readonly isGrowthBlocked: boolean
  /** For how long a snapshot has been arriving; undefined if none is. */
  readonly receivingMs: number | undefined
  /** Whether the other voters that are not full are a quorum. */
  readonly othersHaveRoom: boolean
  /** Whether the other voters that are not suspended are a quorum. */
  readonly othersGoOn: boolean
  /** Whether a quorum of other voters has a state that is at least as new as this member's. */
  readonly othersHaveState: boolean
}

/** `unload` drops the state from memory, and `discard` also removes it from the disk. */
export type Step = 'suspend' | 'resume' | 'unload' | 'discard'

/** Another attempt is worth while when the cluster's state is below this share of the size that did not fit. */
const shrunkShare = 0.9
/** After a snapshot that did not fit, the member waits a multiple of the time that it took, which doubles. */
const retryMsMin = 10_000
const retryFactorMax = 16

export class Suspension {
  /** The resource for lack of which the member is suspended; undefined while it takes part. */
  resource: Resource | undefined
  /** The snapshot that filled the member, if one did. */
  private failed: { readonly size: StateSize | undefined; readonly retryAtMs: number } | undefined
  /** The cluster's size when the arriving snapshot began. It may shrink during the transfer. */
  private arrivingSize: StateSize | undefined
  private retryFactor = 1

  /** Returns the step that the member has to take now, if any. */
  next(now: Situation): Step | undefined {
    return this.resource === undefined ? this.whileActive(now) : this.whileSuspended(now, this.resource)
  }

  private whileActive(now: Situation): Step | undefined {
    const { receivingMs } = now
    if (receivingMs === undefined) {
      this.arrivingSize = undefined
      if (now.size !== undefined && now.size.bytes > 0) this.retryFactor = 1
      if (!now.othersHaveRoom) return undefined
      if (now.disk >= levels.full) return this.suspend('disk')
      return now.memory >= levels.full && !now.isGrowthBlocked ? this.suspend('memory') : undefined
    }
    this.arrivingSize ??= now.clusterSize
    // An arriving snapshot builds a second state in memory. The first one is outdated, and stays on disk.
    if (now.memory >= levels.short && (now.size?.bytes ?? 0) > 0) return 'unload'
    const limit = now.othersGoOn ? levels.full : levels.exhausted
    if (now.disk < limit && now.memory < limit) return undefined
    this.failed = {
      size: this.arrivingSize,
      retryAtMs: now.nowMs + Math.max(retryMsMin, this.retryFactor * receivingMs),
    }
    this.arrivingSize = undefined
    this.retryFactor = Math.min(2 * this.retryFactor, retryFactorMax)
    return this.suspend(now.disk >= limit ? 'disk' : 'memory')
  }

  private suspend(resource: Resource): Step {
    this.resource = resource
    return 'suspend'
  }

  private whileSuspended(now: Situation, resource: Resource): Step | undefined {
    const { failed } = this
    const mayDiscard = now.othersHaveState && now.hasStoredState
    if (failed !== undefined) {
      if (resource === 'disk' && mayDiscard) {
        // The snapshot did not fit beside the old state, but it may fit in its place.
        this.failed = undefined
        return 'discard'
      }
      if (now.nowMs < failed.retryAtMs && !isSmaller(now.clusterSize, failed.size)) return undefined
    }
    if (!now.othersGoOn || Math.max(now.disk, now.memory) < levels.full) {
      this.resource = undefined
      this.failed = undefined
      return 'resume'
    }
    if (!mayDiscard) return undefined
    if (now.size === undefined) return now.disk >= levels.full ? 'discard' : undefined
    if (!isSmaller(now.clusterSize, now.size)) return undefined
    return now.disk >= levels.full ? 'discard' : 'unload'
  }
}

function isSmaller(size: StateSize | undefined, tooLarge: StateSize | undefined): boolean {
  if (size === undefined || tooLarge === undefined) return false
  // Deleted keys take room until they are compacted.
  return size.bytes <= tooLarge.bytes && hasShrunk(size, tooLarge, shrunkShare)
}
