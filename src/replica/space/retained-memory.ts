/**
 * Estimates the memory that the state has freed, but that the allocator keeps for reuse. The system counts it as used, so
 * without this estimate a shortage could outlast any cut of the history and any delete.
 */
import type { MemoryUsage } from '../ports/memory.ts'
import { hysteresis, wholeProcess } from './memory-gauges.ts'

const [short, , exhausted] = wholeProcess

export class RetainedMemory {
  bytes = 0
  /** The greatest sizes since the process was last far from a shortage. */
  private peak = { stateBytes: 0, usedBytes: 0 }

  /** Takes a reading. `stateBytes` is undefined while the state is being replaced. */
  update({ usedBytes, limitBytes }: MemoryUsage, stateBytes: number | undefined): void {
    const share = usedBytes / limitBytes
    this.bytes = 0
    if (share < short - hysteresis) this.peak = { stateBytes: 0, usedBytes: 0 }
    if (stateBytes === undefined) return
    const { peak } = this
    peak.stateBytes = Math.max(peak.stateBytes, stateBytes)
    peak.usedBytes = Math.max(peak.usedBytes, usedBytes)
    // The application may have taken that memory since, so a process that is about to die does not count on it.
    if (share < exhausted) this.bytes = Math.max(0, peak.stateBytes - stateBytes - (peak.usedBytes - usedBytes))
  }
}
