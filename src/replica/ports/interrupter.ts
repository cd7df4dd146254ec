/** The port that terminates a method or a query of a program when it runs for too long. */

/** Says that code was terminated, and which limit it had reached. */
export class Interruption extends Error {
  readonly limit: 'time' | 'memory'

  constructor(limit: 'time' | 'memory') {
    super(`interrupted at the limit of ${limit}`)
    this.limit = limit
  }
}

export interface Interrupter {
  /**
   * Runs `work`, now or soon, on a stack that may be discarded. `failed` gets what it throws, or an
   * {@link Interruption}. An interruption may bypass every `catch` and `finally` within `work`.
   */
  run(work: () => void, failed: (error: unknown) => void): void
  /** Call it within the work of {@link run}. That work is interrupted only while `call` is running. */
  limit<T>(call: () => T, limitMs: number): T
}
