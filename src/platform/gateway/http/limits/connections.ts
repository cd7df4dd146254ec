/**
 * Limits the TCP connections of each caller. A few connections beyond the limit stay open for a moment, so that their
 * requests can be told why they are refused. Further ones are closed before they cost a TLS handshake.
 */
import type { Socket } from 'node:net'
import type { Scheduler, Timer } from '../../../../../base/index.ts'
import { remoteOf } from '../../../service/gateway.ts'

const surplusMax = 16
const surplusMs = 5_000

interface Held {
  /** Includes the surplus connections. */
  count: number
  /** The timers that close the surplus connections, by remote address and port, which a TLS socket shares. */
  readonly surplus: Map<string, Timer>
}

export class CallerConnections {
  private readonly scheduler: Scheduler
  private readonly connectionsMax: number
  private readonly callers = new Map<string, Held>()

  constructor(scheduler: Scheduler, connectionsMax: number) {
    this.scheduler = scheduler
    this.connectionsMax = connectionsMax
  }

  /** Counts a new connection until it closes. Returns false if it must be closed at once. */
  add(caller: string, socket: Socket): boolean {
    const held = this.callers.get(caller) ?? { count: 0, surplus: new Map<string, Timer>() }
    const remote = remoteOf(socket)
    if (!this.hasRoom(held)) {
      if (held.surplus.size >= surplusMax || held.surplus.has(remote)) return false
      const timer = this.scheduler.after(surplusMs, () => socket.destroy())
      held.surplus.set(remote, timer)
    }
    held.count++
    this.callers.set(caller, held)
    socket.once('close', () => {
      endSurplus(held, remote)
      if (--held.count === 0) this.callers.delete(caller)
    })
    return true
  }

  /** Whether a connection may carry requests. A surplus one takes the place of a connection that has closed meanwhile. */
  admit(caller: string, connection: object): boolean {
    const held = this.callers.get(caller)
    if (held === undefined || held.surplus.size === 0) return true
    const remote = remoteOf(connection)
    if (this.hasRoom(held)) endSurplus(held, remote)
    return !held.surplus.has(remote)
  }

  private hasRoom({ count, surplus }: Held): boolean {
    return count - surplus.size < this.connectionsMax
  }
}

function endSurplus({ surplus }: Held, remote: string): void {
  surplus.get(remote)?.cancel()
  surplus.delete(remote)
}
