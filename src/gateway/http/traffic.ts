/** What is under way: a gateway that drains waits for it, and ends answers that nobody reads. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { Scheduler, Timer } from '../../../base/index.ts'
import { Connections } from '../../service/gateway.ts'

const sweeps = 4

export class Traffic {
  /** Calls that are passed on, whichever way they came. */
  calls = 0
  isDraining = false
  private readonly scheduler: Scheduler
  private readonly patienceMs: number
  private readonly connections = new Connections()
  private readonly answers = new Map<ServerResponse, Socket>()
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
    const { socket } = request
    const end = (): void => {
      if (!this.answers.delete(response)) return
      if (isQueued) socket.off('close', end)
      ended?.()
      this.check()
    }
    // An answer that waits for earlier ones has no socket yet, and hears nothing of it.
    const isQueued = response.socket === null
    if (isQueued) socket.setMaxListeners(0).once('close', end)
    this.connections.begin(request, response)
    this.answers.set(response, socket)
    response.on('close', end)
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
    this.connections.endIdle()
    return new Promise((resolve) => {
      this.idle = resolve
      this.check()
    })
  }

  close(): void {
    this.timer.cancel()
  }

  private check(): void {
    if (this.calls === 0 && this.answers.size === 0) this.idle?.()
  }

  private readonly sweep = (): void => {
    const before = this.stalled
    this.stalled = new Map()
    for (const socket of this.answers.values()) {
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
