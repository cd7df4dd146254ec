/**
 * One end of the channel between two threads. A message names a handler of the other end, and the messages of one event
 * loop turn travel together. `Own` and `Other` are the handlers of the two ends.
 */
import { receiveMessageOnPort } from 'node:worker_threads'
import type { MessagePort } from 'node:worker_threads'
import { NitroError, systemScheduler } from '../../../base/index.ts'
import { copyError, restoreError } from './copies.ts'
import type { ErrorCopy } from './copies.ts'

type Handler = (...args: unknown[]) => unknown
type ArgsOf<F> = F extends (...args: infer Args) => unknown ? Args : never
type ResultOf<F> = F extends (...args: never) => infer Result ? Awaited<Result> : never
/** A message with a `callId` is answered by a message named `reply`. */
type Message = readonly [name: PropertyKey, args: readonly unknown[], callId?: number]

export class Channel<Own, Other> {
  /** Runs before a batch leaves, and may add to it. */
  beforeFlush: () => void = () => undefined
  private readonly port: MessagePort
  private readonly handlers: Record<PropertyKey, Handler> = {}
  private readonly calls = new Map<number, { resolve(value: unknown): void; reject(error: Error): void }>()
  private outbox: Message[] = []
  private isFlushDue = false
  private lastId = 0
  private closed: { readonly cause: NitroError | undefined } | undefined

  constructor(port: MessagePort) {
    this.port = port
    this.handlers['reply'] = (id, value, error) => this.replied(id as number, value, error as ErrorCopy | undefined)
    port.on('message', (batch: readonly Message[]) => this.receive(batch))
  }

  handle(handlers: Partial<Own>): void {
    Object.assign(this.handlers, handlers)
  }

  /** Returns a number that this end has not used yet. */
  newId(): number {
    return ++this.lastId
  }

  /** Sends a message at the end of this turn. Its arguments must not change until then. */
  send<Name extends keyof Other>(name: Name, ...args: ArgsOf<Other[Name]>): void {
    this.enqueue([name, args])
  }

  /** Sends a message ahead of the current batch. It sets no timer, so it may be used within a program's method. */
  sendNow<Name extends keyof Other>(name: Name, ...args: ArgsOf<Other[Name]>): void {
    this.port.postMessage([[name, args]])
  }

  /** As {@link send}, but settles as the handler does, or rejects with `Closed`. */
  call<Name extends keyof Other>(name: Name, ...args: ArgsOf<Other[Name]>): Promise<ResultOf<Other[Name]>> {
    return new Promise((resolve, reject) => {
      this.checkOpen()
      const id = this.newId()
      this.calls.set(id, { resolve, reject })
      this.enqueue([name, args, id])
    })
  }

  /** Throws `Closed` if the other thread has ended. */
  checkOpen(): void {
    if (this.closed) throw new NitroError('Closed', 'the node is closed', this.closed)
  }

  private enqueue(message: Message): void {
    if (this.closed) return
    this.outbox.push(message)
    this.flushLater()
  }

  flushLater(): void {
    if (this.isFlushDue) return
    this.isFlushDue = true
    systemScheduler.endOfTurn(() => this.flush())
  }

  flush(): void {
    if (!this.isFlushDue) return
    this.beforeFlush()
    const batch = this.outbox
    this.outbox = []
    this.isFlushDue = false
    if (batch.length > 0) this.port.postMessage(batch)
  }

  private receive(batch: readonly Message[]): void {
    for (const [name, args, callId] of batch) {
      const handler = this.handlers[name] as Handler
      try {
        if (callId === undefined) handler(...args)
        else void this.answer(callId, () => handler(...args))
      } catch (error) {
        // The error of a handler stays uncaught, but must not swallow the rest of the batch.
        queueMicrotask(() => {
          throw error
        })
      }
    }
  }

  private async answer(id: number, run: () => unknown): Promise<void> {
    try {
      this.enqueue(['reply', [id, await run()]])
    } catch (error) {
      this.enqueue(['reply', [id, undefined, copyError(error)]])
    }
  }

  private replied(id: number, value: unknown, error: ErrorCopy | undefined): void {
    const call = this.calls.get(id)
    this.calls.delete(id)
    if (error === undefined) call?.resolve(value)
    else call?.reject(restoreError(error))
  }

  /** Handles the last messages of a thread that has ended. */
  drain(): void {
    for (let next = receiveMessageOnPort(this.port); next; next = receiveMessageOnPort(this.port)) {
      this.receive(next.message as readonly Message[])
    }
  }

  /** Rejects all calls. `cause` is the reason why the node ended, if it was not closed by its owner. */
  close(cause: NitroError | undefined): void {
    this.closed = { cause }
    this.port.close()
    const error = new NitroError('Closed', 'the node was closed before an answer came', { executed: 'maybe', cause })
    for (const call of this.calls.values()) call.reject(error)
    this.calls.clear()
  }
}
