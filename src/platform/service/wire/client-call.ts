/**
 * The client side of one call in the native protocol between apps: sends its inputs and receives its responses, with
 * flow control.
 */
import { type ByteReader, isNitroError, NitroError, serviceFrames } from '../../../../base/index.ts'
import { readFailure } from './failures.ts'
import { readHeaders } from './heads.ts'
import { tooLarge } from './server-call.ts'
import type { ResponseListener, CallHandle } from './connection.ts'
import type { SendQueue } from './send-queue.ts'
import type { ConnectionLimits } from './limits.ts'
import { ReceiveWindow, SendWindow } from './flow-control.ts'

/** State shared by the calls of one connection. */
export interface ClientCallOwner {
  readonly sendQueue: SendQueue
  readonly mine: ConnectionLimits
  readonly theirs: ConnectionLimits
  /** Removes a finished call from the connection. */
  forget(id: number): void
  /** Defers `run` until the current call into the connection has returned. */
  later(run: () => void): void
}

export class ClientCall implements CallHandle {
  readonly id: number
  private readonly connection: ClientCallOwner
  /** Undefined after the call has ended. */
  private listener: ResponseListener | undefined
  private isOver = false
  /** Whether more inputs may follow. */
  private hasInputs: boolean
  private sendWindow: SendWindow | undefined
  private receiveWindow: ReceiveWindow | undefined

  constructor(connection: ClientCallOwner, id: number, listener: ResponseListener, hasInputs: boolean) {
    this.connection = connection
    this.id = id
    this.listener = listener
    this.hasInputs = hasInputs
  }

  get sendQueue(): SendQueue {
    return this.connection.sendQueue
  }

  send(message: Uint8Array): Promise<void> | undefined {
    if (this.isOver || !this.hasInputs) return undefined
    const { theirs } = this.connection
    if (message.length > theirs.messageBytesMax) {
      this.abandon(tooLarge(message.length, theirs.messageBytesMax, 'maybe'))
      return undefined
    }
    this.sendWindow ??= new SendWindow(this, theirs.creditBytes, 2 * theirs.messageBytesMax)
    try {
      return this.sendWindow.send(message)
    } catch (thrown) {
      if (!isNitroError(thrown, 'Overloaded')) throw thrown
      this.abandon(new NitroError('Overloaded', thrown.message, { executed: 'maybe' }))
      return undefined
    }
  }

  end(): void {
    if (this.isOver || !this.hasInputs) return
    this.hasInputs = false
    const last = (): void => this.sendControl(serviceFrames.end)
    if (this.sendWindow === undefined) last()
    else this.sendWindow.finish(last)
  }

  cancel(): void {
    if (this.isOver) return
    this.finish()
    this.sendControl(serviceFrames.cancel)
  }

  consumed(bytes: number): void {
    if (!this.isOver) this.receiveWindow?.consumed(bytes)
  }

  /** Handles a frame from the server. Throws `MalformedFrame`. */
  answer(kind: number, reader: ByteReader): void {
    switch (kind) {
      case serviceFrames.reply:
        return this.reply(reader)
      case serviceFrames.data:
        return this.data(reader.raw(reader.remaining))
      case serviceFrames.end: {
        const headers = readHeaders(reader)
        reader.finish()
        return this.finish()?.end(headers)
      }
      case serviceFrames.error:
        return this.fail(readFailure(reader))
      case serviceFrames.credit: {
        const bytes = reader.uint()
        reader.finish()
        if (this.sendWindow !== undefined) return this.sendWindow.granted(bytes)
        throw new NitroError('MalformedFrame', `credit for call ${this.id}, which sent nothing`)
      }
      default:
        throw new NitroError('MalformedFrame', `kind ${kind} is not a valid frame for a client`)
    }
  }

  /** Ends the call and reports the error to its listener. */
  fail(error: NitroError): void {
    if (this.isOver) return
    this.finish()?.failed(error)
  }

  private reply(reader: ByteReader): void {
    const headers = readHeaders(reader)
    const { messageBytesMax } = this.connection.mine
    if (reader.remaining > messageBytesMax) return this.fail(tooLarge(reader.remaining, messageBytesMax, 'yes'))
    const message = reader.raw(reader.remaining)
    this.finish()?.reply(message, headers)
  }

  private data(message: Uint8Array): void {
    const { messageBytesMax, creditBytes } = this.connection.mine
    this.receiveWindow ??= new ReceiveWindow(this, creditBytes)
    this.receiveWindow.received(message.length)
    if (message.length <= messageBytesMax) return this.listener?.message(message)
    this.sendControl(serviceFrames.cancel)
    this.fail(tooLarge(message.length, messageBytesMax, 'maybe'))
  }

  /** Cancels the call on both ends. The listener is notified later, because its own code is on the stack. */
  private abandon(error: NitroError): void {
    const { listener } = this
    this.cancel()
    this.connection.later(() => listener?.failed(error))
  }

  private sendControl(kind: number): void {
    const { sendQueue } = this.connection
    sendQueue.writer.uint(this.id)
    sendQueue.send(kind)
  }

  /**
   * Drops the reference to the listener. Outgrown backing tables of the connection's Map retain this call, and
   * everything it references, until a full garbage collection.
   */
  private finish(): ResponseListener | undefined {
    const { listener } = this
    this.listener = undefined
    this.isOver = true
    this.connection.forget(this.id)
    this.sendWindow?.drop()
    return listener
  }
}
