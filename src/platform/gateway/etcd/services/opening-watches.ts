/**
 * Holds a client's writes back until the watches that it has asked for earlier are open. A watch without a start revision
 * begins after a read barrier, so that it reports no write that was acknowledged before. A later write could overtake that
 * barrier, and the watch would miss it.
 */
import type { Scheduler } from '../../../../../base/index.ts'
import { atMost } from '../../../../waiting/index.ts'
import { addressOf } from '../node/backend.ts'
import type { CallContext } from '../rpc/call.ts'
import { refuse } from '../rpc/errors.ts'
import type { Method } from '../rpc/methods.ts'

const changesKeys = /\/(?:Put|DeleteRange|Txn|LeaseRevoke|Lock|Unlock|Campaign|Proclaim|Resign)$/

export class OpeningWatches {
  private readonly scheduler: Scheduler
  private readonly byClient = new Map<unknown, Promise<void>>()

  constructor(scheduler: Scheduler) {
    this.scheduler = scheduler
  }

  /** The client's next writes wait until `opening` has settled. */
  add(call: CallContext, opening: Promise<unknown>): void {
    const client = clientOf(call)
    const all: Promise<void> = Promise.allSettled([this.byClient.get(client), opening]).then(() => {
      if (this.byClient.get(client) === all) this.byClient.delete(client)
    })
    this.byClient.set(client, all)
  }

  /** Makes a method wait for its client's watches, if it changes keys. */
  ordered(method: Method): Method {
    const { handler, path } = method
    if (handler.kind !== 'unary' || !changesKeys.test(path)) return method
    const run: typeof handler.run = (request, call) => {
      const opening = this.byClient.size === 0 ? undefined : this.byClient.get(clientOf(call))
      if (opening === undefined) return handler.run(request, call)
      return this.waitFor(opening, call).then(() => handler.run(request, call))
    }
    return { ...method, handler: { ...handler, run } }
  }

  private async waitFor(opening: Promise<void>, { signal, timeoutMs }: CallContext): Promise<void> {
    if (!(await atMost(this.scheduler, timeoutMs, opening, signal))) throw refuse('timedOut')
  }
}

/** In JSON a watch takes a connection of its own, so there a client is known only by its address. */
function clientOf({ isJson, peer }: CallContext): unknown {
  return isJson ? addressOf(peer) : peer
}
