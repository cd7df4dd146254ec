/**
 * The server side of one call in the native protocol between apps: receives its inputs and sends its responses, with
 * flow control.
 */
import { type ByteReader, isNitroError, NitroError, serviceFrames } from '../../../../base/index.ts'
import type { Arrival, CallHead, Headers, Shown } from './arrival.ts'
import { writeFailure } from './failures.ts'
import { checkHeaders, noHeaders, writeHeaders } from './heads.ts'
import { Inputs } from './inputs.ts'
import type { Outlet } from './outlet.ts'
import { Receiving, Sending } from './window.ts'

/** State shared by the calls of one connection. */
export interface AnsweringLink {
  readonly outlet: Outlet
  /** Bounds of this end. */
  readonly messageBytesMax: number
  readonly creditBytes: number
  /** The limits that the peer announced. */
  readonly theirs: { readonly messageBytesMax: number; readonly creditBytes: number }
  /** Removes a finished call from the connection. */
  forget(id: number): void
}

export class Incoming implements Arrival {
  readonly id: number
  readonly head: CallHead
  readonly shown: Shown
  readonly input: Uint8Array | undefined
  private readonly link: AnsweringLink
  private isOver = false
  private isEnding = false
  private hasInputs = true
  private inputs: Inputs | undefined
  private receiving: Receiving | undefined
  private sending: Sending | undefined
  /** Why the caller is gone. */
  private reason: NitroError | undefined
  private listener: ((error: NitroError) => void) | undefined

  constructor(link: AnsweringLink, id: number, head: CallHead, shown: Shown, input: Uint8Array | undefined) {
    this.link = link
    this.id = id
    this.head = head
    this.shown = shown
    this.input = input
  }

  get outlet(): Outlet {
    return this.link.outlet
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
    const { outlet } = this.link
    outlet.writer.uint(this.id)
    writeHeaders(outlet.writer, headers)
    outlet.send(serviceFrames.reply, message)
    this.finish()
  }

  send(message: Uint8Array): Promise<void> | undefined {
    if (this.isOver || this.isEnding || !this.canSend(message, noHeaders)) return undefined
    const { theirs } = this.link
    this.sending ??= new Sending(this, theirs.creditBytes, 2 * theirs.messageBytesMax)
    try {
      return this.sending.send(message)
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
      const { outlet } = this.link
      outlet.writer.uint(this.id)
      writeHeaders(outlet.writer, headers)
      outlet.send(serviceFrames.end)
      this.finish()
    }
    if (this.sending === undefined) last()
    else this.sending.finish(last)
  }

  fail(error: NitroError): void {
    if (this.isOver) return
    const { outlet } = this.link
    outlet.writer.uint(this.id)
    writeFailure(outlet.writer, error)
    outlet.send(serviceFrames.error)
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
    this.receiving ??= new Receiving(this, creditBytes)
    this.receiving.came(message.length)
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
    if (this.sending === undefined)
      throw new NitroError('MalformedFrame', `credit for call ${this.id}, which sent nothing`)
    this.sending.granted(bytes)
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

  private reading(): Inputs {
    this.inputs ??= new Inputs(this.input === undefined ? (bytes) => this.taken(bytes) : undefined)
    if (this.reason !== undefined) this.inputs.end(this.reason)
    return this.inputs
  }

  private taken(bytes: number): void {
    if (!this.isOver) this.receiving?.taken(bytes)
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
    this.sending?.drop()
    this.inputs?.end(error)
  }
}

export function tooLarge(bytes: number, max: number, executed: 'no' | 'maybe' | 'yes'): NitroError {
  return new NitroError('RequestTooLarge', `a message of ${bytes} bytes is above the limit of ${max}`, { executed })
}
