/**
 * Proofs on encrypted links. A member signs who it is together with bytes that only the two ends of this one connection have. So nobody can
 * repeat the proof elsewhere, nor pass it on between two members.
 */
import { ByteWriter, emptyBytes } from '../../base/index.ts'
import type { LinkSecurity } from '../link/encryption.ts'
import type { Hello } from './hello.ts'

/** Who is at the other end of a link, as it says itself, and what the link knows. */
export interface OtherEnd {
  readonly hello: Hello
  /** Undefined for a plain link. */
  readonly security: LinkSecurity | undefined
  /** Whether the other end has dialed this one. */
  readonly hasDialed: boolean
}

/** What the sender of a hello signs. */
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

/** What a member signs when it refuses another one, because a refusal can end a member for good. */
export function refusalMessage({ binding }: LinkSecurity, code: string): Uint8Array {
  const writer = new ByteWriter(128)
  writer.string('nitrostate refusal')
  writer.blob(binding)
  writer.string(code)
  return writer.take()
}
