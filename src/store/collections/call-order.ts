/** Keeps the calls of a collection for one id in order, although a put may have to read before it writes. */
import { isPromise } from '../../api/codec.ts'
import type { MaybePromise } from './format.ts'

export class CallOrder {
  /** For each id, the end of the last write that had to wait. */
  private readonly writes = new Map<string, Promise<unknown>>()

  /** Gives `value` after the earlier writes, and so at once if none is waiting. */
  after<T>(id: string, value: MaybePromise<T>): MaybePromise<T> {
    const earlier = this.writes.get(id)
    return earlier === undefined ? value : Promise.all([value, earlier]).then(([ready]) => ready)
  }

  /** Calls `send` with the result of {@link CallOrder.after}. If that has to wait, later calls wait for the write. */
  write<T, Result>(
    id: string,
    value: MaybePromise<T>,
    send: (ready: MaybePromise<T>) => Promise<Result>,
  ): Promise<Result> {
    const ready = this.after(id, value)
    const written = send(ready)
    if (!isPromise(ready)) return written
    const ended: Promise<unknown> = Promise.allSettled([this.writes.get(id), written]).then(
      () => this.writes.get(id) === ended && this.writes.delete(id),
    )
    this.writes.set(id, ended)
    return written
  }
}
