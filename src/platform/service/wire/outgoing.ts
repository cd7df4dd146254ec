/**
 * The client side of one call in the native protocol between apps: sends its inputs and receives its responses, with
 * flow control.
 */
import { type ByteReader, isNitroError, NitroError, serviceFrames } from '../../../../base/index.ts'
import { readFailure } from './failures.ts'
import { readHeaders } from './heads.ts'
import { tooLarge } from './incoming.ts'
import type { AnswerTaker, Outgoing } from './line.ts'
import type { Outlet } from './outlet.ts'
import type { Terms } from './terms.ts'
import { Receiving, Sending } from './window.ts'

/** State shared by the calls of one connection. */
export interface CallingLine {
  readonly outlet: Outlet
  readonly mine: Terms
  readonly theirs: Terms
  /** Removes a finished call from the connection. */
  forget(id: number): void
  /** Defers `run` until the current call into the connection has returned. */
  later(run: () => void): void
}

export class OutgoingCall implements Outgoing {
  readonly id: number
  private readonly line: CallingLine
  /** Undefined after the call has ended. */
  private taker: AnswerTaker | undefined
  private isOver = false
  /** Whether more inputs may follow. */
  private hasInputs: boolean
  private sending: Sending | undefined
  private receiving: Receiving | undefined

  constructor(line: CallingLine, id: number, taker: AnswerTaker, hasInputs: boolean) {
    this.line = line
    this.id = id
    this.taker = taker
    this.hasInputs = hasInputs
  }

  get outlet(): Outlet {
    return this.line.outlet
  }

  send(message: Uint8Array): Promise<void> | undefined {
    if (this.isOver || !this.hasInputs) return undefined
    const { theirs } = this.line
    if (message.length > theirs.messageBytesMax) {
      this.abandon(tooLarge(message.length, theirs.messageBytesMax, 'maybe'))
      return undefined
    }
    this.sending ??= new Sending(this, theirs.creditBytes, 2 * theirs.messageBytesMax)
    try {
      return this.sending.send(message)
    } catch (thrown) {
      if (!isNitroError(thrown, 'Overloaded')) throw thrown
      this.abandon(new NitroError('Overloaded', thrown.message, { executed: 'maybe' }))
      return undefined
    }
  }

  end(): void {
    if (this.isOver || !this.hasInputs) return
    this.hasInputs = false
    const last = (): void => this.tell(serviceFrames.end)
    if (this.sending === undefined) last()
    else this.sending.finish(last)
  }

  cancel(): void {
    if (this.isOver) return
    this.finish()
    this.tell(serviceFrames.cancel)
  }

  consumed(bytes: number): void {
    if (!this.isOver) this.receiving?.taken(bytes)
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
        if (this.sending !== undefined) return this.sending.granted(bytes)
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
    const { messageBytesMax } = this.line.mine
    if (reader.remaining > messageBytesMax) return this.fail(tooLarge(reader.remaining, messageBytesMax, 'yes'))
    const message = reader.raw(reader.remaining)
    this.finish()?.reply(message, headers)
  }

  private data(message: Uint8Array): void {
    const { messageBytesMax, creditBytes } = this.line.mine
    this.receiving ??= new Receiving(this, creditBytes)
    this.receiving.came(message.length)
    if (message.length <= messageBytesMax) return this.taker?.message(message)
    this.tell(serviceFrames.cancel)
    this.fail(tooLarge(message.length, messageBytesMax, 'maybe'))
  }

  /** Cancels the call on both ends. The listener is notified later, because its own code is on the stack. */
  private abandon(error: NitroError): void {
    const { taker } = this
    this.cancel()
    this.line.later(() => taker?.failed(error))
  }

  private tell(kind: number): void {
    const { outlet } = this.line
    outlet.writer.uint(this.id)
    outlet.send(kind)
  }

  /**
   * Drops the reference to the listener. Outgrown backing tables of the connection's Map retain this call, and
   * everything it references, until a full garbage collection.
   */
  private finish(): AnswerTaker | undefined {
    const { taker } = this
    this.taker = undefined
    this.isOver = true
    this.line.forget(this.id)
    this.sending?.drop()
    return taker
  }
}
