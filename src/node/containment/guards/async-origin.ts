/**
 * Tracks which call of a program a promise or callback stems from. Callbacks carry their origin in an async context. Promises
 * are also recorded when they are made, because a rejection has the context of the code that rejects.
 *
 * Tracking slows down all promises of the process. So it ends after each batch of calls, unless a call has left work behind.
 */
import { AsyncLocalStorage, AsyncResource } from 'node:async_hooks'
// Deno lacks `promiseHooks`, so it could not load a named import of it.
import * as v8 from 'node:v8'
import { isWritingOutput } from './output.ts'

/** Stands for one call, and takes the errors of the work that it has left behind. */
export type Origin = (error: unknown) => void

/** About four times the size of a rejected promise with its error. */
const heapBytesPerPromise = 4096

export class AsyncOrigins {
  private readonly context = new AsyncLocalStorage<Origin | undefined>()
  private readonly promises = new WeakMap<object, Origin>()
  private readonly promisesAtFullSpeed = v8.getHeapStatistics().heap_size_limit / heapBytesPerPromise
  private readonly neverNotified = new Int32Array(new SharedArrayBuffer(4))
  private stopPromiseHook: (() => void) | undefined
  private isInCall = false
  private asyncIdAtEntry = 0
  private promisesOfCall = 0
  private hasOwnPromise = false
  private hasLeftPromises = false
  private hasLeftWork = false

  enter(origin: Origin): void {
    if (this.stopPromiseHook === undefined) {
      void Promise.resolve().then(this.stopUnlessNeeded)
      // There must be only one. With two promise hooks, Node exits when an async function overflows the stack.
      this.stopPromiseHook = v8.promiseHooks.onInit(this.record) as () => void
    }
    this.promisesOfCall = 0
    this.hasOwnPromise = false
    this.asyncIdAtEntry = nextAsyncId()
    this.isInCall = true
    // `run` would restore the context in a `finally`, which a terminated method skips.
    this.context.enterWith(origin)
  }

  /** Returns whether the call has left work behind. Outside a call it only clears the context. */
  leave(): boolean {
    if (this.current() !== undefined) this.context.enterWith(undefined)
    if (!this.isInCall) return false
    const hasLeftWork = this.promisesOfCall > 0 || nextAsyncId() > this.asyncIdAtEntry + 1
    this.hasLeftWork ||= hasLeftWork
    this.isInCall = false
    return hasLeftWork
  }

  /** Whether the latest call has made a promise, other than by logging. */
  get hasMadePromise(): boolean {
    return this.hasOwnPromise
  }

  /** The origin of the code that is running, or undefined if it stems from no call. */
  current(): Origin | undefined {
    return this.context.getStore()
  }

  ofPromise(promise: unknown): Origin | undefined {
    return this.promises.get(promise as object)
  }

  /** Hands an error to its origin. The work that this starts, such as writing the node's log, does not belong to the call. */
  report(origin: Origin, error: unknown): void {
    this.context.run(undefined, origin, error)
  }

  private readonly record = (promise: Promise<unknown>): void => {
    const origin = this.current()
    if (origin === undefined) return
    this.promises.set(promise, origin)
    this.hasLeftPromises = true
    this.hasOwnPromise ||= this.isInCall && !isWritingOutput()
    // Node keeps rejections and reactions until the call ends, so an endless loop would fill the heap before it is
    // interrupted. Slowing it down changes no outcome, as a refusal would.
    if (this.isInCall && ++this.promisesOfCall > this.promisesAtFullSpeed) Atomics.wait(this.neverNotified, 0, 0, 1)
  }

  private readonly stopUnlessNeeded = (): void => {
    if (this.hasLeftPromises) return
    this.stopPromiseHook?.()
    this.stopPromiseHook = undefined
    if (!this.hasLeftWork) this.context.disable()
  }
}

/** Every timer, tick, socket and I/O request takes the next number of this sequence. */
function nextAsyncId(): number {
  return new AsyncResource('NitroStateCall').asyncId()
}
