/**
 * The interrupter of a node without programs of its own. The real one starts a thread, so it is created only when it is first given
 * work, which happens once an included program is active. The entry that activates the program therefore runs without a limit.
 */
import type { Interrupter } from '../../../replica/index.ts'

export class LazyInterrupter implements Interrupter {
  private readonly create: () => Interrupter
  private inner: Interrupter | undefined

  constructor(create: () => Interrupter) {
    this.create = create
  }

  run(work: () => void, failed: (error: unknown) => void): void {
    this.inner ??= this.create()
    this.inner.run(work, failed)
  }

  limit<T>(call: () => T, limitMs: number): T {
    return this.inner === undefined ? call() : this.inner.limit(call, limitMs)
  }
}
