/**
 * Builds the messages that cluster members sign to authenticate on an encrypted link. A member signs its identity
 * together with the TLS channel binding, so the signature can be neither replayed on another connection nor relayed by
 * a man in the middle.
 */
import { ByteWriter, emptyBytes } from '../../base/index.ts'
import type { LinkSecurity } from '../link/encryption.ts'
import type { Hello } from './hello.ts'

/** The other end of a link: the identity that it claims, and the link's TLS details. */
export interface OtherEnd {
  readonly hello: Hello
  /** Undefined for a plain link. */
  readonly security: LinkSecurity | undefined
  /** Whether the other end has dialed this one. */
  readonly hasDialed: boolean
}

/** Returns the bytes that the sender of a hello signs. */
export function linkMessage({ hello, security, hasDialed }: OtherEnd): Uint8Array {
  const writer = new ByteWriter(512)
  writer.string(`nitrostate link ${hasDialed ? 'dialed' : 'accepted'}`)
  writer.blob(security?.binding ?? emptyBytes)
  writer.blob(hello.clusterId)
  writer.string(hello.name)
  writer.blob(hello.incarnation)
  writer.blob(hello.startId)
  writer.blob(hello.keys ?? emptyBytes)
  return writer.take()
}

/**
 * Returns the bytes that a member signs when it refuses another. Refusals are signed because they can stop a member
 * permanently.
 */
export function refusalMessage({ binding }: LinkSecurity, code: string): Uint8Array {
  const writer = new ByteWriter(128)
  writer.string('nitrostate refusal')
  writer.blob(binding)
  writer.string(code)
  return writer.take()
}
