/** What is under way: a gateway that drains waits for it, and ends answers that nobody reads. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { Scheduler, Timer } from '../../../../base/index.ts'

const sweeps = 4

export class Traffic {
  /** Calls that are passed on, whichever way they came. */
  calls = 0
  isDraining = false
  private readonly scheduler: Scheduler
  private readonly patienceMs: number
  private requests = 0
  /** For each connection, what ends its requests. A map of requests would keep all that it ever had until a full collection. */
  private readonly connections = new Map<Socket, (() => void)[]>()
  /** For connections on which bytes wait: how many have left, and in how many sweeps that was so. */
  private stalled = new Map<Socket, { readonly sentBytes: number; readonly sweeps: number }>()
  private timer: Timer
  private idle: (() => void) | undefined

  /** `patienceMs`: how long a caller may take nothing of an answer that waits for it. */
  constructor(scheduler: Scheduler, patienceMs: number) {
    this.scheduler = scheduler
    this.patienceMs = patienceMs
    this.timer = scheduler.after(patienceMs / sweeps, this.sweep)
  }

  /** Notes a request until its answer is over, and calls `ended` then. */
  begin(request: IncomingMessage, response: ServerResponse, ended?: () => void): void {
    const ends = this.connections.get(request.socket) ?? this.add(request.socket)
    const end = (): void => {
      const at = ends.indexOf(end)
      if (at < 0) return
      ends.splice(at, 1)
      this.requests--
      ended?.()
      this.check()
    }
    ends.push(end)
    this.requests++
    response.on('close', end)
  }

  /** Notes a socket that carries no requests: it is ended when it stalls, and at once when the gateway drains. */
  watch(socket: Socket): void {
    if (this.isDraining) socket.destroy()
    else if (!this.connections.has(socket)) this.add(socket)
  }

  private add(socket: Socket): (() => void)[] {
    const ends: (() => void)[] = []
    this.connections.set(socket, ends)
    socket.once('close', () => {
      this.connections.delete(socket)
      // An answer that waits for earlier ones has no socket yet, and hears nothing of it.
      for (const end of [...ends]) end()
    })
    return ends
  }

  callBegun(): void {
    this.calls++
  }

  callEnded(): void {
    this.calls--
    this.check()
  }

  /** Ends idle connections. Resolves when nothing is under way. */
  drain(): Promise<void> {
    this.isDraining = true
    for (const [socket, ends] of this.connections) if (ends.length === 0) socket.end()
    return new Promise((resolve) => {
      this.idle = resolve
      this.check()
    })
  }

  close(): void {
    this.timer.cancel()
  }

  private check(): void {
    if (this.calls === 0 && this.requests === 0) this.idle?.()
  }

  private readonly sweep = (): void => {
    const before = this.stalled
    this.stalled = new Map()
    for (const socket of this.connections.keys()) {
      if (socket.writableLength === 0) continue
      const sentBytes = socket.bytesWritten - socket.writableLength
      const known = before.get(socket)
      const count = known?.sentBytes === sentBytes ? known.sweeps + 1 : 0
      if (count >= sweeps) socket.destroy()
      else this.stalled.set(socket, { sentBytes, sweeps: count })
    }
    this.timer = this.scheduler.after(this.patienceMs / sweeps, this.sweep)
  }
}
