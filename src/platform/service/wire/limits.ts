/**
 * The message size limit and flow control window of a connection between apps. Each end announces its own in the
 * handshake, so that its peer sends nothing that would be rejected.
 */
import { ByteReader, ByteWriter, NitroError } from '../../../../base/index.ts'
import { clientHello, defaultLinkLimits, type Hello, type LinkLimits } from '../../../../net/index.ts'
import type { ServiceLimits } from '../api.ts'
import { headBytesMax } from './heads.ts'

export type ConnectionLimits = Pick<ServiceLimits, 'messageBytesMax' | 'creditBytes'>

/** The protocol version that introduced the hello of apps. */
const protocolMin = 2

/** Says that an app reads headers after an error, and the bit for a unary timeout. Apps of 0.5.0 send neither without it. */
const extendedFrames = 1

/** The hello of an app. */
export function appHello(startId: Uint8Array, { messageBytesMax, creditBytes }: ConnectionLimits): Hello {
  const writer = new ByteWriter(16)
  writer.uint(messageBytesMax)
  writer.uint(creditBytes)
  writer.u8(extendedFrames)
  return { ...clientHello('', startId), role: 'service', protocolMin, extra: writer.take() }
}

/**
 * Returns the limits for sending to a peer. The sender's own message limit also applies, because its links may be sized
 * for that.
 */
export function sendLimitsFor(theirs: Hello, mine: ConnectionLimits): ConnectionLimits {
  const { messageBytesMax, creditBytes } = readLimits(theirs)
  return { messageBytesMax: Math.min(messageBytesMax, mine.messageBytesMax), creditBytes }
}

/** What links need so that every allowed message fits. */
export function linkLimitsOf({ messageBytesMax }: ConnectionLimits): LinkLimits {
  const maxFrameBytes = Math.max(defaultLinkLimits.maxFrameBytes, messageBytesMax + 2 * headBytesMax)
  return { maxFrameBytes, maxBufferedBytes: Math.max(defaultLinkLimits.maxBufferedBytes, 2 * maxFrameBytes) }
}

/** Throws `MalformedFrame` and `UnsupportedVersion`. Ignores extra fields, which later releases may add. */
export function readLimits({ extra }: Pick<Hello, 'extra'>): ConnectionLimits {
  const reader = new ByteReader(extra)
  const limits = { messageBytesMax: reader.uint(), creditBytes: reader.uint() }
  if (limits.messageBytesMax === 0 || limits.creditBytes === 0)
    throw new NitroError('MalformedFrame', 'the peer announced a message limit or credit of 0')
  if (reader.remaining === 0)
    throw new NitroError(
      'UnsupportedVersion',
      'one of the two apps is too old: update its NitroState to 0.5.0 or later',
    )
  return limits
}
