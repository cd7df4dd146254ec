/**
 * Holds new gRPC connections back while the node starts. A client of gRPC sends calls to every member that has answered
 * its preface, and etcd's clients never repeat a write, so an early answer would cost them writes.
 */
import type { Socket } from 'node:net'
import type { Timer } from '../../../../../base/index.ts'
import type { BackendOptions } from './backend.ts'

const checkIntervalMs = 25
/** A node that does not become ready must still answer requests for its status, and serializable reads. */
const patienceMs = { withoutLeader: 1_500, withLeader: 15_000 } as const

export class Startup {
  private readonly options: BackendOptions
  private readonly serve: (socket: Socket) => void
  private readonly held = new Set<Socket>()
  private timer: Timer | undefined
  private isOver = false
  /** When the node was first found open. */
  private openMs: number | undefined

  constructor(options: BackendOptions, serve: (socket: Socket) => void) {
    this.options = options
    this.serve = serve
    this.check()
  }

  take(socket: Socket): void {
    if (this.isOver) return this.serve(socket)
    this.held.add(socket)
    socket.on('error', () => undefined).once('close', () => this.held.delete(socket))
    this.check()
  }

  close(): void {
    this.timer?.cancel()
    for (const socket of this.held) socket.destroy()
  }

  private readonly check = (): void => {
    this.timer?.cancel()
    this.isOver = this.mayServe()
    if (this.isOver) {
      for (const socket of this.held) if (!socket.destroyed) this.serve(socket)
      this.held.clear()
    } else this.timer = this.options.scheduler.after(checkIntervalMs, this.check)
  }

  private mayServe(): boolean {
    const status = this.options.node()?.status()
    if (status === undefined) return false
    const nowMs = this.options.clock.monotonicMs()
    this.openMs ??= nowMs
    return status.ready || nowMs - this.openMs >= patienceMs[status.leader === '' ? 'withoutLeader' : 'withLeader']
  }
}
