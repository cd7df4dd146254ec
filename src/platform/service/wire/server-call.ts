/**
 * The server side of one call in the native protocol between apps: receives its inputs and sends its responses, with
 * flow control.
 */
import { NitroError, isNitroError, serviceFrames, type ByteReader } from '../../../../base/index.ts'
import type { Headers } from '../../../messages/index.ts'
import { writeFailure } from './failures.ts'
import { ReceiveWindow, SendWindow } from './flow-control.ts'
import { checkHeaders, noHeaders, writeHeaders } from './heads.ts'
import type { CallHead, CallerCredentials, InboundCall } from './inbound-call.ts'
import { InputQueue } from './input-queue.ts'
import type { SendQueue } from './send-queue.ts'

/** State shared by the calls of one connection. */
export interface ServerCallOwner {
  readonly sendQueue: SendQueue
  /** Bounds of this end. */
  readonly messageBytesMax: number
  readonly creditBytes: number
  /** The limits that the peer announced. */
  readonly theirs: { readonly messageBytesMax: number; readonly creditBytes: number }
  /** Removes a finished call from the connection. */
  forget(id: number): void
}

export class ServerCall implements InboundCall {
  readonly id: number
  readonly head: CallHead
  readonly credentials: CallerCredentials
  readonly input: Uint8Array | undefined
  private readonly link: ServerCallOwner
  private isOver = false
  private isEnding = false
  private hasInputs = true
  private inputs: InputQueue | undefined
  private receiveWindow: ReceiveWindow | undefined
  private sendWindow: SendWindow | undefined
  /** Why the caller is gone. */
  private reason: NitroError | undefined
  private listener: ((error: NitroError) => void) | undefined

  constructor(
    link: ServerCallOwner,
    id: number,
    head: CallHead,
    credentials: CallerCredentials,
    input: Uint8Array | undefined,
  ) {
    this.link = link
    this.id = id
    this.head = head
    this.credentials = credentials
    this.input = input
  }

  get sendQueue(): SendQueue {
    return this.link.sendQueue
  }

  messages(): AsyncIterableIterator<Uint8Array> {
    const inputs = this.reading()
    if (this.input !== undefined) {
      inputs.push(this.input)
      inputs.end()
    }
    return inputs
  }

  reply(message: Uint8Array, headers: Headers): void {
    if (this.isOver || this.isEnding) return
    if (!this.canSend(message, headers)) return
    const { sendQueue } = this.link
    sendQueue.writer.uint(this.id)
    writeHeaders(sendQueue.writer, headers)
    sendQueue.send(serviceFrames.reply, message)
    this.finish()
  }

  send(message: Uint8Array): Promise<void> | undefined {
    if (this.isOver || this.isEnding || !this.canSend(message, noHeaders)) return undefined
    const { theirs } = this.link
    this.sendWindow ??= new SendWindow(this, theirs.creditBytes, 2 * theirs.messageBytesMax)
    try {
      return this.sendWindow.send(message)
    } catch (thrown) {
      if (!isNitroError(thrown, 'Overloaded')) throw thrown
      this.fail(new NitroError('Overloaded', thrown.message, { executed: 'maybe' }))
      return undefined
    }
  }

  end(headers: Headers): void {
    if (this.isOver || this.isEnding || !this.canSend(undefined, headers)) return
    this.isEnding = true
    const last = (): void => {
      const { sendQueue } = this.link
      sendQueue.writer.uint(this.id)
      writeHeaders(sendQueue.writer, headers)
      sendQueue.send(serviceFrames.end)
      this.finish()
    }
    if (this.sendWindow === undefined) last()
    else this.sendWindow.finish(last)
  }

  fail(error: NitroError, headers: Headers = noHeaders): void {
    if (this.isOver) return
    const { sendQueue } = this.link
    sendQueue.writer.uint(this.id)
    writeFailure(sendQueue.writer, error, headers)
    sendQueue.send(serviceFrames.error)
    this.finish()
  }

  whenGone(run: (error: NitroError) => void): void {
    if (this.reason !== undefined) return run(this.reason)
    if (this.isOver) return
    const before = this.listener
    this.listener =
      before === undefined
        ? run
        : (error) => {
            before(error)
            run(error)
          }
  }

  /** Handles a streamed input. Throws `MalformedFrame`. */
  data(message: Uint8Array): void {
    this.mustTakeInputs()
    const { messageBytesMax, creditBytes } = this.link
    this.receiveWindow ??= new ReceiveWindow(this, creditBytes)
    this.receiveWindow.received(message.length)
    if (message.length > messageBytesMax) this.fail(tooLarge(message.length, messageBytesMax, 'maybe'))
    else this.reading().push(message)
  }

  /** No more inputs come. Throws `MalformedFrame`. */
  ended(): void {
    this.mustTakeInputs()
    this.hasInputs = false
    this.reading().end()
  }

  /** Handles credit for responses that the caller has consumed. Throws `MalformedFrame`. */
  credit(reader: ByteReader): void {
    const bytes = reader.uint()
    reader.finish()
    if (this.sendWindow === undefined)
      throw new NitroError('MalformedFrame', `credit for call ${this.id}, which sent nothing`)
    this.sendWindow.granted(bytes)
  }

  /** The caller has left. */
  gone(error: NitroError): void {
    if (this.isOver) return
    this.reason = error
    this.finish(error)
    const { listener } = this
    this.listener = undefined
    listener?.(error)
  }

  private reading(): InputQueue {
    this.inputs ??= new InputQueue(this.input === undefined ? (bytes) => this.taken(bytes) : undefined)
    if (this.reason !== undefined) this.inputs.end(this.reason)
    return this.inputs
  }

  private taken(bytes: number): void {
    if (!this.isOver) this.receiveWindow?.consumed(bytes)
  }

  private mustTakeInputs(): void {
    if (this.input === undefined && this.hasInputs) return
    throw new NitroError('MalformedFrame', `an input for call ${this.id} after its last one`)
  }

  /** Fails the call and returns false if the message or headers exceed the caller's limits. */
  private canSend(message: Uint8Array | undefined, headers: Headers): boolean {
    const { messageBytesMax } = this.link.theirs
    if (message !== undefined && message.length > messageBytesMax) {
      this.fail(tooLarge(message.length, messageBytesMax, 'yes'))
      return false
    }
    if (headers.size === 0) return true
    try {
      checkHeaders(headers)
      return true
    } catch (thrown) {
      if (!isNitroError(thrown)) throw thrown
      this.fail(new NitroError(thrown.code, thrown.message, { executed: 'yes' }))
      return false
    }
  }

  private finish(error?: NitroError): void {
    this.isOver = true
    this.link.forget(this.id)
    this.sendWindow?.drop()
    this.inputs?.end(error)
  }
}

export function tooLarge(bytes: number, max: number, executed: 'no' | 'maybe' | 'yes'): NitroError {
  return new NitroError('RequestTooLarge', `a message of ${bytes} bytes is above the limit of ${max}`, { executed })
}
