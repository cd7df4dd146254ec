/**
 * Processes with `emitOnly`. No call waits for them, but the servers watch their heartbeats, since the last events of a worker that
 * vanishes may be lost. Only a gap depends on it, and workers often compute for long, so they may be silent for longer than servers.
 */
import type { StoreTime } from '../../store/index.ts'
import { messageTypes, serversChannel } from './messages.ts'
import type { Heartbeats } from './servers.ts'
import type { SocketIoTransport } from './transport.ts'

/** How many times as long as a server a worker may be silent. */
const patience = 10

/** The heartbeats of a worker, which last while it has a namespace. */
export class WorkerHeartbeats {
  private readonly transport: SocketIoTransport
  private readonly time: StoreTime
  private readonly intervalMs: number
  private readonly namespaces = new Set<unknown>()
  private isBeating = false

  constructor(transport: SocketIoTransport, time: StoreTime, { intervalMs, silentTicksMax }: Heartbeats) {
    this.transport = transport
    this.time = time
    this.intervalMs = intervalMs * silentTicksMax
  }

  open(namespace: unknown): void {
    this.namespaces.add(namespace)
    if (!this.isBeating) this.beat()
  }

  close(namespace: unknown): void {
    if (this.namespaces.delete(namespace) && this.namespaces.size === 0)
      this.transport.send(serversChannel, { type: messageTypes.close })
  }

  private readonly beat = (): void => {
    this.isBeating = this.namespaces.size > 0
    if (!this.isBeating) return
    this.time.afterWhileOpen(this.intervalMs, this.beat)
    this.transport.send(serversChannel, { type: messageTypes.heartbeat, role: 'guest' })
  }
}

/** The workers that a server watches. */
export class WorkerList {
  /** The ticks for which each worker has been silent. */
  readonly silence = new Map<string, number>()
  private readonly silentTicksMax: number

  constructor({ silentTicksMax }: Heartbeats) {
    this.silentTicksMax = patience * silentTicksMax
  }

  /** Returns whether a worker was given up. */
  tick(): boolean {
    const before = this.silence.size
    for (const [worker, ticks] of this.silence) {
      if (ticks < this.silentTicksMax) this.silence.set(worker, ticks + 1)
      else this.silence.delete(worker)
    }
    return this.silence.size < before
  }
}
