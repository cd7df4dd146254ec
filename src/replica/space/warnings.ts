/** Logs what a member is short of and what to do about it: at the start of a shortage, and then once a minute. */
import type { Clock, Logger } from '../../../base/index.ts'
import type { Machine } from '../../../execution/index.ts'
import type { DiskSpace } from '../../disk/index.ts'
import { levels } from './levels.ts'
import type { Resource } from './levels.ts'
import type { MemoryWatch } from './memory-watch.ts'

const repeatMs = 60_000
const nouns = { disk: 'disk space', memory: 'memory' } as const

/** Why a suspended member is not ready. */
export function suspensionReason(resource: Resource): string {
  return `this member is suspended for lack of ${nouns[resource]}: give it more, or delete data and compact the history`
}

/** Why a member whose reserve did not suffice is not ready. */
export const waitingReason = 'a write waits for lack of disk space: remove other files, or enlarge the disk'

export class Warnings {
  private readonly logger: Logger
  private readonly clock: Clock
  private readonly warnedMs = new Map<Resource, number>()
  private reclaimableMs = -Infinity

  constructor(logger: Logger, clock: Clock) {
    this.logger = logger
    this.clock = clock
  }

  tick(
    { directory, freeBytes, level, totalBytes }: DiskSpace,
    memory: MemoryWatch | undefined,
    space: Machine['space'] | undefined,
  ): void {
    if (this.isDue('disk', level !== 'ok')) {
      const message = 'this member is short of disk space: delete data, remove other files, or enlarge the disk'
      this.logger.warn({ directory, freeBytes, totalBytes, state: space?.consumersOf('disk') }, message)
    }
    if (memory === undefined) return
    const warn = (message: string): void => {
      const remedy = memory.isHeapShort
        ? 'enlarge its heap with NODE_OPTIONS=--max-old-space-size=MEGABYTES'
        : 'give its container or machine more memory'
      this.logger.warn({ ...memory.usage, state: space?.consumersOf('memory') }, `${message} ${remedy}`)
    }
    if (this.isDue('memory', memory.level > levels.ok)) warn('this member is short of memory: delete keys, or')
    // Under load this comes and goes every few seconds, so its end is not logged.
    const isReclaimable = memory.level === levels.ok && memory.pressure > levels.ok
    if (!isReclaimable || this.clock.monotonicMs() - this.reclaimableMs < repeatMs) return
    this.reclaimableMs = this.clock.monotonicMs()
    warn(
      "history or the leases of deleted keys fill this member's memory, and give way before writes are refused: to keep them,",
    )
  }

  /** Also logs the end of a shortage. */
  private isDue(resource: Resource, isShort: boolean): boolean {
    if (!isShort) {
      if (this.warnedMs.delete(resource)) this.logger.info({}, `this member has enough ${nouns[resource]} again`)
      return false
    }
    const nowMs = this.clock.monotonicMs()
    if (nowMs - (this.warnedMs.get(resource) ?? -Infinity) < repeatMs) return false
    this.warnedMs.set(resource, nowMs)
    return true
  }
}
