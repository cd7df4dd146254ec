/**
 * The server end of a connection between apps. It decodes the frames of the native protocol, and creates an
 * `InboundCall` for each call.
 */
import { ByteReader, NitroError, type Scheduler, serviceFrames } from '../../../../base/index.ts'
import type { Session } from '../../../../net/index.ts'
import type { ServiceLimits } from '../api.ts'
import type { CallHead, CallerCredentials, CallListener } from './inbound-call.ts'
import { HeadReader } from './heads.ts'
import { type ServerCallOwner, ServerCall, tooLarge } from './server-call.ts'
import { SendQueue } from './send-queue.ts'
import { type ConnectionLimits, sendLimitsFor } from './limits.ts'

export interface ServerConnectionOptions {
  readonly scheduler: Scheduler
  readonly limits: ServiceLimits
  readonly take: CallListener
  /** The credentials of the connection's peer. */
  readonly credentials: CallerCredentials
  /** Called when the connection has closed. `error` is undefined after an orderly close. */
  readonly closed: (error: NitroError | undefined) => void
}

export class ServerConnection implements ServerCallOwner {
  readonly sendQueue: SendQueue
  readonly messageBytesMax: number
  readonly creditBytes: number
  readonly theirs: ConnectionLimits
  private readonly session: Session
  private readonly options: ServerConnectionOptions
  private readonly heads = new HeadReader()
  private readonly calls = new Map<number, ServerCall>()
  /** Calls are numbered as they come, from 1 on. */
  private last = 0
  private drainState: 'no' | 'asked' | 'done' = 'no'

  constructor(session: Session, options: ServerConnectionOptions) {
    this.session = session
    this.options = options
    this.messageBytesMax = options.limits.messageBytesMax
    this.creditBytes = options.limits.creditBytes
    this.theirs = sendLimitsFor(session.remote, options.limits)
    this.sendQueue = new SendQueue(session, options.scheduler, (isFull) => this.slowed(isFull))
    session.start({
      message: (kind, payload) => this.message(kind, payload),
      drain: () => this.sendQueue.drain(),
      close: (error) => this.ended(error),
    })
  }

  /** Asks the caller for no more calls. The link closes when it has agreed and all its calls have ended. */
  drain(): void {
    if (this.drainState !== 'no') return
    this.drainState = 'asked'
    this.sendQueue.signal(serviceFrames.drain)
  }

  close(error?: NitroError): void {
    this.session.close(error)
  }

  forget(id: number): void {
    this.calls.delete(id)
    if (this.drainState === 'done') this.leaveIfIdle()
  }

  private message(kind: number, payload: Uint8Array): void {
    this.sendQueue.gather()
    const reader = new ByteReader(payload)
    if (kind === serviceFrames.call) return this.begin(reader)
    if (kind === serviceFrames.drained) return this.drained(reader)
    const id = reader.uint()
    if (id === 0 || id > this.last) throw malformed(`call ${id} was never started`)
    const call = this.calls.get(id)
    switch (kind) {
      case serviceFrames.data:
        return call?.data(reader.raw(reader.remaining))
      case serviceFrames.end:
        reader.finish()
        return call?.ended()
      case serviceFrames.credit:
        return call?.credit(reader)
      case serviceFrames.cancel:
        reader.finish()
        return call?.gone(new NitroError('Cancelled', 'the caller has left'))
      default:
        throw malformed(`kind ${kind} is not a valid frame for a server`)
    }
  }

  private begin(reader: ByteReader): void {
    if (this.drainState === 'done') throw malformed('a call after the last one')
    const head = this.heads.read(reader)
    const input = this.heads.hasInput ? reader.raw(reader.remaining) : undefined
    if (input === undefined) reader.finish()
    const id = ++this.last
    const call = new ServerCall(this, id, head, this.credentialsOf(head), input)
    this.calls.set(id, call)
    const { callsMax } = this.options.limits
    if (this.calls.size > callsMax) {
      call.fail(new NitroError('Overloaded', `${callsMax} calls are already in flight on this connection`))
    } else if (input !== undefined && input.length > this.messageBytesMax) {
      call.fail(tooLarge(input.length, this.messageBytesMax, 'no'))
    } else this.options.take(call)
  }

  /** Combines the connection's credentials with those in the call's headers. */
  private credentialsOf({ headers }: CallHead): CallerCredentials {
    const { credentials } = this.options
    if (headers.size === 0) return credentials
    const authorization = headers.get('authorization')
    const onBehalfOf = headers.get(onBehalfOfHeader)
    if (authorization === undefined && onBehalfOf === undefined) return credentials
    const token = authorization === undefined ? undefined : /^bearer +(\S+)$/i.exec(authorization)?.[1]
    return { ...credentials, token, onBehalfOf }
  }

  /** Backpressure: stops reading calls while responses can't be sent. */
  private slowed(isFull: boolean): void {
    if (isFull) return this.session.pause()
    this.session.resume()
    if (this.drainState === 'done') this.leaveIfIdle()
  }

  private drained(reader: ByteReader): void {
    reader.finish()
    if (this.drainState !== 'asked') throw malformed('an answer to a drain that nobody asked for')
    this.drainState = 'done'
    this.leaveIfIdle()
  }

  private leaveIfIdle(): void {
    if (this.calls.size === 0 && !this.sendQueue.isFull) this.session.close()
  }

  private ended(error: NitroError | undefined): void {
    this.sendQueue.drop()
    const reason = error ?? new NitroError('ConnectionClosed', 'the caller has closed its link')
    for (const call of this.calls.values()) call.gone(reason)
    this.options.closed(error)
  }
}

/** Names the user for whom a gateway calls. */
const onBehalfOfHeader = 'nitrostate-user'

function malformed(what: string): NitroError {
  return new NitroError('MalformedFrame', what)
}
