/**
 * Admission control for one listener: refuses connections before the process runs out of file descriptors.
 *
 *   | files and admitted connections ...            | provisional connections | reserve for files and dials |
 *   0                                                                                                   limit
 *
 * Members, probes and clients use the same port, and can be told apart only after they have spoken. So a full listener
 * still accepts connections, but provisionally: they are few, they last some seconds, and new ones push old ones out.
 */
import type { Socket } from 'node:net'
import { NitroError, systemClock } from '../../base/index.ts'
import type { Clock, Logger, Scheduler, Timer } from '../../base/index.ts'
import type { Provisional } from '../link/transport.ts'
import { processDescriptors } from './descriptors.ts'
import type { Descriptors } from './descriptors.ts'

export interface AdmissionOptions {
  readonly scheduler: Scheduler
  readonly clock?: Pick<Clock, 'monotonicMs'> | undefined
  readonly maxConnections?: number | undefined
  readonly logger?: Pick<Logger, 'warn'> | undefined
  readonly connectionRefused?: (() => void) | undefined
}

const defaultConnectionsMax = 16_384
const provisionalMs = 10_000
const warnEveryMs = 60_000

/** Splits the descriptors that admitted connections must leave free. */
function reservesOf(limit: number): { readonly files: number; readonly provisional: number } {
  return { files: Math.min(Math.ceil(limit / 5), 1_024), provisional: Math.min(Math.ceil(limit / 10), 128) }
}

export class Admission {
  /** All open connections. */
  readonly sockets = new Set<Socket>()
  private readonly options: AdmissionOptions
  private readonly descriptors: Descriptors
  /** Oldest first, each with the timer that ends it. */
  private readonly provisional = new Map<Socket, Timer>()
  /** The connections that were counted as refused. */
  private readonly refused = new WeakSet<Socket>()
  /** Why the last connection was not admitted. */
  private reason = ''
  private warnedMs = -Infinity

  constructor(options: AdmissionOptions, descriptors: Descriptors = processDescriptors) {
    this.options = options
    this.descriptors = descriptors
  }

  /** Takes a new connection. Returns false if it was closed at once, because of `maxConnections`. */
  accept(socket: Socket): boolean {
    const { sockets, provisional, descriptors } = this
    const { maxConnections, scheduler } = this.options
    sockets.add(socket)
    descriptors.connections++
    socket.once('close', () => this.forget(socket))
    const { open, limit } = descriptors.usage()
    const reserves = reservesOf(limit)
    const connectionsMax = maxConnections ?? defaultConnectionsMax
    const isClosed = sockets.size > (maxConnections ?? Infinity)
    if (isClosed || sockets.size - provisional.size > connectionsMax) {
      this.reason = `the port has reached its limit of ${connectionsMax} connections`
    } else if (open - provisional.size > limit - reserves.files - reserves.provisional) {
      this.reason = `the process is near its limit of ${limit} open files; close connections, or raise ulimit -n`
    } else {
      return true
    }
    if (isClosed) {
      this.close(socket)
      return false
    }
    if (provisional.size >= reserves.provisional) this.evict()
    const timer = scheduler.after(provisionalMs, () => this.close(socket))
    provisional.set(socket, timer)
    return true
  }

  /** Undefined if the connection is admitted. `stream` is the accepted socket, or a layer such as TLS on top of it. */
  provisionalOf(stream: Socket): Provisional | undefined {
    for (const socket of this.provisional.keys()) {
      if (!isSameConnection(socket, stream)) continue
      return {
        admit: () => this.endProvisional(socket),
        refuse: () => {
          this.report(socket)
          return new NitroError('Unavailable', `too many connections: ${this.reason}`)
        },
      }
    }
    return undefined
  }

  /** Prefers an old connection that has sent nothing, so that many of those do not push out a member's handshake. */
  private evict(): void {
    const older = [...this.provisional.keys()].slice(0, Math.ceil(this.provisional.size / 2))
    const socket = older.find(({ bytesRead }) => bytesRead === 0) ?? older[0]
    if (socket !== undefined) this.close(socket)
  }

  private close(socket: Socket): void {
    // The descriptor is free at once, but the event comes later, and many connections may be accepted before it.
    this.forget(socket)
    socket.destroy()
    this.report(socket)
  }

  private forget(socket: Socket): void {
    this.endProvisional(socket)
    if (this.sockets.delete(socket)) this.descriptors.connections--
  }

  private endProvisional(socket: Socket): void {
    this.provisional.get(socket)?.cancel()
    this.provisional.delete(socket)
  }

  private report(socket: Socket): void {
    if (this.refused.has(socket)) return
    this.refused.add(socket)
    const { clock = systemClock, logger, connectionRefused } = this.options
    connectionRefused?.()
    const nowMs = clock.monotonicMs()
    if (nowMs - this.warnedMs < warnEveryMs) return
    this.warnedMs = nowMs
    logger?.warn({ connections: this.sockets.size, reason: this.reason }, 'refusing new connections')
  }
}

function isSameConnection(socket: Socket, stream: Socket): boolean {
  if (socket === stream) return true
  const { remotePort } = socket
  if (remotePort === undefined || remotePort !== stream.remotePort) return false
  return socket.remoteAddress === stream.remoteAddress && socket.localAddress === stream.localAddress
}
