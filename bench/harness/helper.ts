/** A forked worker process of a benchmark, which handles one IPC request at a time and replies to each. */
import { fork } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'

/** An IPC message, discriminated by `kind`. */
interface Message {
  readonly kind: string
}

export class Helper<Order extends Message, Told extends Message> {
  private readonly child: ChildProcess

  /** `program` is the path of a compiled file. */
  constructor(program: string, args: readonly string[]) {
    this.child = fork(program, args)
  }

  get pid(): number {
    return this.child.pid ?? 0
  }

  /** Sends a request and waits for its reply. */
  ask<Kind extends Told['kind']>(order: Order, answer: Kind): Promise<Extract<Told, { kind: Kind }>> {
    const told = this.next(answer)
    this.child.send(order)
    return told
  }

  /** The next message, which must be of this kind. Rejects when the process ends without it. */
  async next<Kind extends Told['kind']>(kind: Kind): Promise<Extract<Told, { kind: Kind }>> {
    const listening = new AbortController()
    const { signal } = listening
    const ended = once(this.child, 'exit', { signal }).then(([code]) => {
      throw new Error(`a process of the benchmark ended (${String(code)}) before it was ${kind}`)
    })
    try {
      const [told] = (await Promise.race([once(this.child, 'message', { signal }), ended])) as [Told]
      if (told.kind !== kind) throw new Error(`a process is ${told.kind}, not ${kind}`)
      return told as Extract<Told, { kind: Kind }>
    } finally {
      listening.abort()
      ended.catch(() => undefined)
    }
  }

  stop(): void {
    this.child.kill()
  }
}
