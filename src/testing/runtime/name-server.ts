/**
 * Simulates look-ups of host names. As in Node, a look-up cannot be cancelled, and each process runs only a few at a
 * time. The product's `NameResolver` schedules them, as it does for real sockets.
 */
import { NitroError } from '../../../base/index.ts'
import { parseAddress } from '../../../net/index.ts'
import type { DialOptions, Transport } from '../../../net/index.ts'
import { NameResolver } from '../../../net/link/name-resolver.ts'
import type { Life } from './process.ts'

/** libuv gives two of its four threads to look-ups. */
const poolThreads = 2

/** The name server of a virtual cluster. While no name hangs, look-ups take no time. */
export class NameServer {
  /** For each name that hangs, the functions that end its look-ups. */
  private readonly hanging = new Map<string, (() => void)[]>()
  private readonly resolvers = new WeakMap<Life, NameResolver<void>>()

  /** Makes the look-ups of a name hang in all processes until {@link resume}. Existing connections go on. */
  hang(host: string): void {
    if (!this.hanging.has(host)) this.hanging.set(host, [])
  }

  /** Answers the look-ups of one name again, or those of all names. */
  resume(host?: string): void {
    for (const [name, waiting] of this.hanging) {
      if (host !== undefined && name !== host) continue
      this.hanging.delete(name)
      for (const answer of waiting) answer()
    }
  }

  /** Wraps the transport of a process, so that it looks a name up before it dials. */
  resolving(transport: Transport, life: Life): Transport {
    return {
      listen: (address, accept) => transport.listen(address, accept),
      dial: (address, options) =>
        this.hanging.size === 0
          ? transport.dial(address, options)
          : this.resolve(address, options, life).then((rest) => transport.dial(address, rest)),
      encrypted: (by) => this.resolving(transport.encrypted?.(by) ?? transport, life),
    }
  }

  /** Resolves with the options for the rest of the dial. The look-up goes on if the dial times out or is cancelled. */
  private resolve(address: string, options: DialOptions, life: Life): Promise<DialOptions> {
    const { signal, timeoutMs } = options
    const untilMs = life.clock.monotonicMs() + timeoutMs
    return new Promise((resolve, reject) => {
      const end = (error?: NitroError): void => {
        timer.cancel()
        signal?.removeEventListener('abort', abort)
        if (error === undefined) resolve({ ...options, timeoutMs: untilMs - life.clock.monotonicMs() })
        else reject(error)
      }
      const abort = (): void => end(new NitroError('Cancelled', `dialing ${address} was cancelled`))
      const timer = life.scheduler.after(timeoutMs, () =>
        end(new NitroError('Unavailable', `cannot reach ${address}: its look-up hangs`, { details: { address } })),
      )
      if (signal?.aborted === true) return abort()
      signal?.addEventListener('abort', abort)
      const lookup = this.resolverOf(life).resolve(parseAddress(address).host)
      void lookup.then(() => end())
    })
  }

  private resolverOf(life: Life): NameResolver<void> {
    const { clock, scheduler } = life
    const lookUp = (host: string): Promise<void> => this.lookUp(host, life)
    const resolver =
      this.resolvers.get(life) ?? new NameResolver({ clock, scheduler, lookUp: inPool(lookUp), lookUpIsolated: lookUp })
    this.resolvers.set(life, resolver)
    return resolver
  }

  private lookUp(host: string, life: Life): Promise<void> {
    return new Promise((resolve) => {
      const answer = (): void => life.enter('look-up', 0, resolve)
      const waiting = this.hanging.get(host)
      if (waiting === undefined) answer()
      else waiting.push(answer)
    })
  }
}

/** Lets look-ups wait, in order, for a free thread. */
function inPool(lookUp: (host: string) => Promise<void>): (host: string) => Promise<void> {
  const queue: (() => void)[] = []
  let unfinished = 0
  return async (host) => {
    if (++unfinished > poolThreads) await new Promise<void>((resolve) => queue.push(resolve))
    await lookUp(host)
    unfinished--
    queue.shift()?.()
  }
}
