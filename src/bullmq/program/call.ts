/** One call of the program. Headers and jobs are parsed once and written once, however many operations touch them. */
import type { Transaction } from '../../../execution/index.ts'
import type { Reply } from './messages.ts'
import { Queue, type QueueContext } from './queue.ts'
import { Storage } from './storage.ts'

/** The long texts that one reply may carry. A result has 1 MiB, and a character takes up to three bytes of it. */
const replyCharsMax = 250_000

export class Call implements QueueContext {
  readonly storage: Storage
  now = 0
  replyCharsLeft = replyCharsMax
  private readonly queues = new Map<string, Queue>()

  constructor(tx: Transaction) {
    this.storage = new Storage(tx)
  }

  queue(name: string): Queue {
    let queue = this.queues.get(name)
    if (queue === undefined) {
      queue = new Queue(this, name)
      this.queues.set(name, queue)
    }
    return queue
  }

  /** Writes what the operations have changed. */
  finish(answers: readonly unknown[]): Reply {
    const queues = [...this.queues.values()]
    for (const queue of queues) queue.save()
    return {
      revision: this.storage.revision,
      answers,
      queues: queues.map(({ name, header }) => [name, header.availability, header.cleanups > 0]),
    }
  }
}
