/** Estimates how many more file descriptors this process can open. */
import { readFileSync, readdirSync, statSync } from 'node:fs'
import { systemClock } from '../../base/index.ts'
import type { Clock } from '../../base/index.ts'

export interface DescriptorUsage {
  readonly open: number
  /** Infinity if the system has no limit, or does not tell it. */
  readonly limit: number
}

/** Counting can take milliseconds, so it is repeated rarely, and more often when half of the descriptors are in use. */
const recountMs = { plenty: 10_000, scarce: 1_000 }

/** Follows the accepted connections exactly, and counts all other descriptors from time to time. */
export class Descriptors {
  /** The accepted connections of all listeners, which update this number. */
  connections = 0
  private readonly clock: Pick<Clock, 'monotonicMs'>
  private readonly measure: () => DescriptorUsage | undefined
  private others = 0
  private limit = Infinity
  private countedMs = -Infinity

  constructor(clock: Pick<Clock, 'monotonicMs'>, measure: () => DescriptorUsage | undefined) {
    this.clock = clock
    this.measure = measure
  }

  usage(): DescriptorUsage {
    const nowMs = this.clock.monotonicMs()
    const isScarce = this.others + this.connections > this.limit / 2
    if (nowMs - this.countedMs >= (isScarce ? recountMs.scarce : recountMs.plenty)) {
      this.countedMs = nowMs
      const measured = this.measure()
      if (measured !== undefined) {
        this.limit = measured.limit
        this.others = Math.max(0, measured.open - this.connections)
      }
    }
    return { open: this.others + this.connections, limit: this.limit }
  }
}

/** All listeners share this estimate, because the limit belongs to the process. */
export const processDescriptors = new Descriptors(systemClock, measureProcess)

let reportedLimit: number | undefined

function measureProcess(): DescriptorUsage | undefined {
  try {
    if (process.platform !== 'linux') {
      return { open: readdirSync('/dev/fd').length, limit: (reportedLimit ??= limitInReport()) }
    }
    const limit = /^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'latin1'))?.[1]
    // Since Linux 6.2 the size of this directory is the number of its entries.
    const open = statSync('/proc/self/fd').size || readdirSync('/proc/self/fd').length
    return { open, limit: Number(limit ?? Infinity) }
  } catch {
    // The system has no such files, or no descriptor is left to read them.
    return undefined
  }
}

/** Node tells the limit only in its diagnostic report. */
function limitInReport(): number {
  const report = process.report as typeof process.report & { excludeNetwork: boolean }
  const { excludeNetwork } = report
  // Otherwise the report would block while it looks up the name of each socket's peer.
  report.excludeNetwork = true
  try {
    const { userLimits } = report.getReport() as { userLimits?: Record<string, { soft: number | string }> }
    const limit = userLimits?.['open_files']?.soft
    return typeof limit === 'number' ? limit : Infinity
  } finally {
    report.excludeNetwork = excludeNetwork
  }
}
