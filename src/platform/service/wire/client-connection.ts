/**
 * The client end of a connection between apps. It multiplexes outgoing calls over the native protocol, and routes
 * response frames to them.
 */
import { ByteReader, isNitroError, NitroError, type Scheduler, serviceFrames } from '../../../../base/index.ts'
import type { Session } from '../../../../net/index.ts'
import type { CallHead } from './inbound-call.ts'
import { HeadWriter } from './heads.ts'
import { tooLarge } from './server-call.ts'
import type { ResponseListener, RpcConnection, CallHandle } from './connection.ts'
import { type ClientCallOwner, ClientCall } from './client-call.ts'
import { SendQueue } from './send-queue.ts'
import { type ConnectionLimits, sendLimitsFor } from './limits.ts'

export class ClientConnection implements RpcConnection, ClientCallOwner {
  readonly sendQueue: SendQueue
  readonly mine: ConnectionLimits
  readonly theirs: ConnectionLimits
  isDraining = false
  isClosed = false
  private readonly session: Session
  private readonly scheduler: Scheduler
  private readonly heads = new HeadWriter()
  private readonly calls = new Map<number, ClientCall>()
  private last = 0
  private isRetired = false
  private leaving: (() => void)[] = []

  constructor(session: Session, mine: ConnectionLimits, scheduler: Scheduler) {
    this.session = session
    this.scheduler = scheduler
    this.mine = mine
    this.theirs = sendLimitsFor(session.remote, mine)
    this.sendQueue = new SendQueue(session, scheduler)
    session.start({
      message: (kind, payload) => this.message(kind, payload),
      drain: () => this.sendQueue.drain(),
      close: (error) => this.ended(error),
    })
  }

  call(head: CallHead, input: Uint8Array | undefined, listener: ResponseListener): CallHandle {
    const refusal = this.refusal(input)
    if (refusal !== undefined) return this.refuse(listener, refusal)
    const { sendQueue } = this
    try {
      this.heads.write(sendQueue.writer, head, input !== undefined)
    } catch (thrown) {
      sendQueue.writer.clear()
      if (!isNitroError(thrown, 'RequestTooLarge')) throw thrown
      return this.refuse(listener, thrown)
    }
    sendQueue.send(serviceFrames.call, input)
    const call = new ClientCall(this, ++this.last, listener, input === undefined)
    this.calls.set(call.id, call)
    return call
  }

  whenLeaving(run: () => void): void {
    if (this.isDraining || this.isClosed) this.later(run)
    else this.leaving.push(run)
  }

  retire(): void {
    this.isRetired = true
    this.closeWhenDone()
  }

  /** The last frame of a call may follow in this turn. */
  private closeWhenDone(): void {
    if (this.isRetired && this.calls.size === 0) this.later(() => this.close())
  }

  close(error?: NitroError): void {
    if (this.isClosed) return
    this.isClosed = true
    this.session.close(error)
    this.leave()
  }

  forget(id: number): void {
    this.calls.delete(id)
    this.closeWhenDone()
  }

  later(run: () => void): void {
    this.scheduler.endOfTurn(run)
  }

  /** Why a call can't be sent. */
  private refusal(input: Uint8Array | undefined): NitroError | undefined {
    const { messageBytesMax } = this.theirs
    if (input !== undefined && input.length > messageBytesMax) return tooLarge(input.length, messageBytesMax, 'no')
    if (this.isClosed) return new NitroError('ConnectionClosed', 'the connection is closed', { executed: 'no' })
    if (this.isDraining)
      return new NitroError('ConnectionClosed', 'the instance takes no new calls', { executed: 'no' })
    if (this.sendQueue.isFull) return new NitroError('Overloaded', 'the instance reads too slowly')
    return undefined
  }

  private refuse(listener: ResponseListener, error: NitroError): CallHandle {
    let isWanted = true
    this.later(() => {
      if (isWanted) listener.failed(error)
    })
    return { send: () => undefined, end() {}, cancel: () => (isWanted = false), consumed() {} }
  }

  private message(kind: number, payload: Uint8Array): void {
    this.sendQueue.gather()
    const reader = new ByteReader(payload)
    if (kind === serviceFrames.drain) return this.drain(reader)
    const id = reader.uint()
    const call = this.calls.get(id)
    if (call !== undefined) call.answer(kind, reader)
    else if (id === 0 || id > this.last) throw new NitroError('MalformedFrame', `call ${id} was never started`)
  }

  /** Acknowledges a drain. Frames are ordered, so once the server reads `drained` it has received every call. */
  private drain(reader: ByteReader): void {
    reader.finish()
    if (this.isDraining) throw new NitroError('MalformedFrame', 'a second drain')
    this.isDraining = true
    this.sendQueue.signal(serviceFrames.drained)
    this.leave()
  }

  private ended(error: NitroError | undefined): void {
    this.isClosed = true
    this.sendQueue.drop()
    const why = error === undefined ? 'the other end closed the link' : `${error.code}: ${error.message}`
    const calls = [...this.calls.values()]
    for (const call of calls)
      call.fail(new NitroError('ConnectionClosed', `the call broke off: ${why}`, { cause: error }))
    this.leave()
  }

  private leave(): void {
    for (const run of this.leaving.splice(0)) run()
  }
}
