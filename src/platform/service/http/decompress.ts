/**
 * Decompresses the bodies and messages of service calls. A few kilobytes can grow to the largest message, so a listener
 * decompresses one message at a time, outside the event loop, and stops at the limit.
 */
import { constants } from 'node:buffer'
import { gunzip, inflate } from 'node:zlib'
import { NitroError, isBytes } from '../../../../base/index.ts'
import { HttpError, invalid, tooLarge, unsupported } from './errors.ts'
import type { MaybePromise } from './maybe-promise.ts'

/** A message that stays compressed until it is read. */
export interface CompressedMessage {
  /** The compressed length. */
  readonly length: number
  decompress(): Promise<Uint8Array>
}

export type ReceivedMessage = Uint8Array | CompressedMessage

export function bytesOf(message: ReceivedMessage): MaybePromise<Uint8Array> {
  return isBytes(message) ? message : message.decompress()
}

const methods = { gzip: gunzip, deflate: inflate } as const
/** The budget for waiting messages, as a multiple of the largest message. Each counts as at least 1/256 of that size. */
const fullMessagesMax = 64

export class Decompressor {
  private readonly bytesMax: number
  private last: Promise<unknown> = Promise.resolve()
  private waitingBytes = 0

  constructor(bytesMax: number) {
    this.bytesMax = Math.min(bytesMax, constants.MAX_LENGTH)
  }

  /** Decodes a body with this `Content-Encoding`. Throws or rejects if that fails, or if the result is too large. */
  body(bytes: Uint8Array, encoding: string | undefined): MaybePromise<Uint8Array> {
    if (encoding === undefined || /^(?:identity)?$/i.test(encoding)) return bytes
    if (/^(?:x-)?gzip$/i.test(encoding)) return this.enqueue(bytes, 'gzip', 'body')
    throw unsupported(`bodies are taken plain or as gzip, not as ${JSON.stringify(encoding)}`, {
      'accept-encoding': 'gzip',
    })
  }

  /** Wraps a gRPC or Connect message that is flagged as compressed. Throws unless the call has named a known encoding. */
  message(bytes: Uint8Array, encoding = 'identity'): ReceivedMessage {
    if (encoding === 'identity') throw missingEncoding()
    if (encoding !== 'gzip' && encoding !== 'deflate') {
      const message = `messages are taken plain, as gzip or as deflate, not as ${JSON.stringify(encoding)}`
      throw unsupported(message, { 'grpc-accept-encoding': 'identity,gzip,deflate' })
    }
    // Some clients flag an empty message without compressing it.
    if (bytes.length === 0) return bytes
    return { length: bytes.length, decompress: () => this.enqueue(bytes, encoding, 'message') }
  }

  private async enqueue(bytes: Uint8Array, encoding: keyof typeof methods, what: string): Promise<Uint8Array> {
    const { bytesMax } = this
    const cost = Math.max(bytes.length, Math.ceil(bytesMax / 256))
    if (this.waitingBytes + cost > fullMessagesMax * bytesMax) {
      throw new NitroError('Overloaded', 'too many compressed messages are arriving at once')
    }
    this.waitingBytes += cost
    const result = this.last.then(() => this.run(bytes, encoding, what))
    const release = (): void => {
      this.waitingBytes -= cost
    }
    this.last = result.then(release, release)
    return result
  }

  private run(bytes: Uint8Array, encoding: keyof typeof methods, what: string): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      methods[encoding](bytes, { maxOutputLength: this.bytesMax }, (error: NodeJS.ErrnoException | null, whole) => {
        if (error === null) resolve(whole)
        else if (error.code === 'ERR_BUFFER_TOO_LARGE') reject(tooLarge(this.bytesMax))
        else reject(invalid(`the ${what} is no valid ${encoding}`))
      })
    })
  }
}

export function missingEncoding(): HttpError {
  return new HttpError(
    'InvalidArgument',
    { code: 'internal', status: 400 },
    'a message is compressed, without an encoding',
  )
}
