/** On the application's thread: calls methods of the node by name, for the owner of the process or for a principal. */
import { receiveMessageOnPort } from 'node:worker_threads'
import { NitroError } from '../../../base/index.ts'
import type { Principal, RequestOptions } from '../../api/index.ts'
import { callRow } from '../../wire/index.ts'
import { copyOf, restoreError } from './copies.ts'
import type { NodeThread } from './node-thread.ts'
import { slots } from './protocol.ts'
import type { BlockingAnswer, Invocation } from './protocol.ts'

export class MethodClient {
  private readonly thread: NodeThread
  private readonly principal: Principal | undefined

  constructor(thread: NodeThread, principal?: Principal) {
    this.thread = thread
    this.principal = principal
  }

  /** Returns an object with these asynchronous methods of the interface at `path`. */
  methods<Methods>(path: readonly string[], names: readonly string[]): Methods {
    const methodOf = (name: string): ((...args: unknown[]) => unknown) => {
      const whole = [...path, name]
      return isStream(whole) ? (...args) => this.chunks(whole, args) : (...args) => this.call(whole, args)
    }
    return Object.fromEntries(names.map((name) => [name, methodOf(name)])) as Methods
  }

  /** Calls an asynchronous method. A `signal` among its options is passed on. */
  call<T>(path: readonly string[], args: readonly unknown[]): Promise<T> {
    const { channel } = this.thread
    return new Promise((resolve, reject) => {
      const invocation = this.invocation(path, args)
      const signal = signalOf(args[invocation.signalAt])
      signal?.throwIfAborted()
      const abort = (): void => {
        channel.send('cancel', invocation.id)
        reject(signal?.reason)
      }
      signal?.addEventListener('abort', abort)
      const answer = channel.call('invoke', invocation) as Promise<T>
      answer.finally(() => signal?.removeEventListener('abort', abort)).then(resolve, reject)
    })
  }

  /** Calls a method that yields bytes, and fetches one chunk at a time. */
  private async *chunks(path: readonly string[], args: readonly unknown[]): AsyncGenerator<Uint8Array> {
    const { channel } = this.thread
    const invocation = this.invocation(path, args)
    try {
      for (;;) {
        const chunk = await channel.call('nextChunk', invocation)
        signalOf(args[invocation.signalAt])?.throwIfAborted()
        if (chunk === undefined) return
        yield chunk
      }
    } finally {
      channel.send('cancel', invocation.id)
    }
  }

  /** Calls a synchronous method, and blocks this thread until the node has answered. Throws `Timeout`, `Closed`. */
  callBlocking<T>(path: readonly string[], args: readonly unknown[]): T {
    const { channel, shared, blockingPort, timeoutMs } = this.thread
    const invocation = this.invocation(path, args)
    channel.checkOpen()
    channel.sendNow('invokeBlocking', invocation)
    for (;;) {
      const answers = Atomics.load(shared, slots.blockingAnswers)
      const answer = receiveMessageOnPort(blockingPort)?.message as BlockingAnswer | undefined
      // Any other answer belongs to a call that has timed out.
      if (answer?.id === invocation.id) {
        if (answer.error !== undefined) throw restoreError(answer.error)
        return answer.value as T
      }
      if (answer === undefined && Atomics.wait(shared, slots.blockingAnswers, answers, timeoutMs) === 'timed-out') {
        throw new NitroError('Timeout', `the node's thread did not answer ${path.join('.')}`, { executed: 'no' })
      }
    }
  }

  private invocation(path: readonly string[], given: readonly unknown[]): Invocation {
    const signalAt = given.findIndex((arg) => signalOf(arg) !== undefined)
    const args = given.map((arg, at) => copyOf(at === signalAt ? { ...(arg as object), signal: undefined } : arg))
    return { id: this.thread.channel.newId(), principal: this.principal, path, args, signalAt }
  }
}

function isStream(path: readonly string[]): boolean {
  // The names of the calls of `admin` have no prefix.
  return callRow(path.join('.').replace(/^admin\./, '')).kind === 'stream'
}

function signalOf(options: unknown): AbortSignal | undefined {
  const signal = (options as RequestOptions | null | undefined)?.signal
  return typeof signal?.addEventListener === 'function' ? signal : undefined
}
