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
  private isCounting = false

  constructor(keys: () => number) {
    this.keys = keys
  }

  usage(): MemoryUsage {
    const { bytesPerKey, capacityBytes, foreignBytes } = this
    const usedBytes = capacityBytes === Infinity ? 0 : foreignBytes + bytesPerKey * this.countKeys()
    return { heapUsedBytes: usedBytes, heapLimitBytes: capacityBytes, usedBytes, limitBytes: Infinity }
  }

  /** The count comes from the node's status, which reads the memory in turn. That inner reading is not used. */
  private countKeys(): number {
    if (this.isCounting) return 0
    this.isCounting = true
    const keys = this.keys()
    this.isCounting = false
    return keys
  }

  collect(): void {
    // This heap has no garbage.
  }
}
