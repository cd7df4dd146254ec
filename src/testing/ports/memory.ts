/** The memory of a simulated process, which tests control. */
import type { Memory, MemoryUsage } from '../../replica/index.ts'

/** A heap whose live size is `foreignBytes` plus `bytesPerKey` for each key of the node. Tests may change all fields at any time. */
export class VirtualMemory implements Memory {
  /** The limit of the heap; unlimited at first. */
  capacityBytes = Infinity
  /** Live memory that does not belong to the state. */
  foreignBytes = 0
  bytesPerKey = 200
  private readonly keys: () => number

  constructor(keys: () => number) {
    this.keys = keys
  }

  usage(): MemoryUsage {
    const { bytesPerKey, capacityBytes, foreignBytes } = this
    const usedBytes = capacityBytes === Infinity ? 0 : foreignBytes + bytesPerKey * this.keys()
    return { heapUsedBytes: usedBytes, heapLimitBytes: capacityBytes, usedBytes, limitBytes: Infinity }
  }

  collect(): void {
    // This heap has no garbage.
  }
}
