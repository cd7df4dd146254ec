/** The port through which a member measures the memory of its process. */

/** The memory in use and its limits, in bytes. Garbage counts as used until it is collected. */
export interface MemoryUsage {
  /** The old generation of the JavaScript heap. */
  readonly heapUsedBytes: number
  /** The size of the old generation at which the process dies. */
  readonly heapLimitBytes: number
  /** The whole process, with its typed arrays and native memory, but without the page cache. */
  readonly usedBytes: number
  /** The limit of the container, or else the memory of the machine. */
  readonly limitBytes: number
}

/** The memory of a process. */
export interface Memory {
  /** Whether the operator has limited the heap. That limit then bounds the keys too, although they are outside the heap. */
  readonly isHeapLimitChosen?: boolean
  /** The part of the heap that code takes in any case. Levels are shares of the rest. Default 0. */
  readonly codeBytes?: number
  /** Called on every tick, so it must be cheap. */
  usage(): MemoryUsage
  /** Collects all garbage. It blocks the thread for a time that grows with the heap. */
  collect(): void
}

/** The values of the option `watchMemory`. */
export const memoryModes = ['dedicated', 'shared', 'off'] as const

/** Whether the node has its process to itself, shares it with an application, or is never to count as short of memory. */
export type MemoryMode = (typeof memoryModes)[number]
