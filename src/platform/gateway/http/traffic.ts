/**
 * Tracks the HTTP gateway's requests and calls in flight, for graceful shutdown, and closes connections whose callers
 * have stopped reading.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { Scheduler, Timer } from '../../../../base/index.ts'
import { MemorySocket } from '../../service/gateway.ts'

const sweeps = 4

export class Traffic {
  /** The number of forwarded calls in flight, over all protocols. */
  calls = 0
  isDraining = false
  private readonly scheduler: Scheduler
  private readonly idleTimeoutMs: number
  private requests = 0
  /**
   * The completion callbacks of each connection's requests. A map keyed by request would retain all past requests until
   * a full garbage collection.
   */
  private readonly connections = new Map<Socket, (() => void)[]>()
  /** For connections with unsent bytes: the bytes sent so far, and for how many sweeps that count has not changed. */
  private stalled = new Map<Socket, { readonly sentBytes: number; readonly sweeps: number }>()
  private timer: Timer
  private idle: (() => void) | undefined

  /** `idleTimeoutMs` is how long a caller may go without reading a pending response. */
  constructor(scheduler: Scheduler, idleTimeoutMs: number) {
    this.scheduler = scheduler
    this.idleTimeoutMs = idleTimeoutMs
    this.timer = scheduler.after(idleTimeoutMs / sweeps, this.sweep)
  }

  /** Tracks a request until its response has ended, and then calls `ended`. */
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

  /** Tracks a socket that carries no requests. It is closed if it stalls, and as soon as the gateway drains. */
  watch(socket: Socket): void {
    if (this.isDraining) socket.destroy()
    else if (!this.connections.has(socket)) this.add(socket)
  }

  private add(socket: Socket): (() => void)[] {
    const ends: (() => void)[] = []
    this.connections.set(socket, ends)
    socket.once('close', () => {
      this.connections.delete(socket)
      // A pipelined response that waits for earlier ones has no socket yet, so it gets no `close` event.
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

  /** Closes idle connections. Resolves when no request or call is in flight. */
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
      // The socket of an HTTP/2 request stands still while its stream's buffer empties. The stream has its own limit.
      if (socket.writableLength === 0 || socket instanceof MemorySocket) continue
      const sentBytes = socket.bytesWritten - socket.writableLength
      const known = before.get(socket)
      const count = known?.sentBytes === sentBytes ? known.sweeps + 1 : 0
      if (count >= sweeps) socket.destroy()
      else this.stalled.set(socket, { sentBytes, sweeps: count })
    }
    this.timer = this.scheduler.after(this.idleTimeoutMs / sweeps, this.sweep)
  }
}
