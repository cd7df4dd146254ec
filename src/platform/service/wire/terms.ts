/** What each end of a link takes at most. Both tell it in their hello, so that nobody sends what the other end would refuse. */
import { ByteReader, ByteWriter, NitroError } from '../../../../base/index.ts'
import { clientHello, defaultLinkLimits, type Hello, type LinkLimits } from '../../../../net/index.ts'
import type { ServiceLimits } from '../api.ts'
import { headBytesMax } from './heads.ts'

export type Terms = Pick<ServiceLimits, 'messageBytesMax' | 'creditBytes'>

/** Fields of apps' hellos came with this protocol. */
const protocolMin = 2

/** The hello of an app. */
export function appHello(startId: Uint8Array, { messageBytesMax, creditBytes }: Terms): Hello {
  const writer = new ByteWriter(16)
  writer.uint(messageBytesMax)
  writer.uint(creditBytes)
  return { ...clientHello('', startId), role: 'service', protocolMin, extra: writer.take() }
}

/** The bounds for what one end sends to the other. A sender keeps to its own bound for messages, too: its links may be made for that. */
export function termsFor(theirs: Hello, mine: Terms): Terms {
  const { messageBytesMax, creditBytes } = readTerms(theirs)
  return { messageBytesMax: Math.min(messageBytesMax, mine.messageBytesMax), creditBytes }
}

/** What links need so that every allowed message fits. */
export function linkLimitsOf({ messageBytesMax }: Terms): LinkLimits {
  const maxFrameBytes = Math.max(defaultLinkLimits.maxFrameBytes, messageBytesMax + 2 * headBytesMax)
  return { maxFrameBytes, maxBufferedBytes: Math.max(defaultLinkLimits.maxBufferedBytes, 2 * maxFrameBytes) }
}

/** Throws `MalformedFrame`. Later releases may tell more. */
export function readTerms({ extra }: Pick<Hello, 'extra'>): Terms {
  const reader = new ByteReader(extra)
  const terms = { messageBytesMax: reader.uint(), creditBytes: reader.uint() }
  if (terms.messageBytesMax === 0 || terms.creditBytes === 0)
    throw new NitroError('MalformedFrame', 'an app that takes nothing')
  return terms
}
