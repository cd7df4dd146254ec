/**
 * Runs the work that each peer asks for one piece at a time. The worker thread takes tasks in order, so a Byzantine member
 * that could fill its queue would make all other draws time out.
 */

/** The most requests of one peer that wait or run. */
const requestsMax = 8

export class PeerQueues {
  private readonly queues = new Map<number, { count: number; last: Promise<unknown> }>()

  /** Runs `work` after the peer's earlier requests. Resolves with undefined at once if the peer has too many. */
  run<T>(peer: number, work: () => Promise<T>): Promise<T | undefined> {
    const queue = this.queues.get(peer) ?? { count: 0, last: Promise.resolve() }
    if (queue.count >= requestsMax) return Promise.resolve(undefined)
    this.queues.set(peer, queue)
    queue.count++
    const outcome = queue.last.then(work).finally(() => queue.count--)
    queue.last = outcome.catch(() => undefined)
    return outcome
  }
}
