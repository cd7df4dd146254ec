/**
 * Follows the credentials that open connections have shown: tokens, certificates and the proof of the owner. A password
 * or a device is exchanged for a token first.
 *
 * A credential *ends* when it is revoked, and all that it has opened ends with it. When it *expires*, only new requests
 * are refused. Both are judged by this member's state. Requests that go through the log or wait for a read barrier name
 * the auth revision of that state, so the machine refuses them if the member lagged.
 */
import { NitroError, asNitroError, emptyBytes, equalBytes } from '../../../base/index.ts'
import type { Machine, Principal } from '../../../execution/index.ts'
import { memberByName } from '../../replica/index.ts'
import type { Replica } from '../../replica/index.ts'
import type { CertifiedUser } from '../trust/authority.ts'
import type { OwnedMember } from './tokens.ts'
import { nameOf } from './user-name.ts'

export interface Credential {
  ended(): NitroError | undefined
  expired(): NitroError | undefined
}

export interface TokenCredential extends Credential {
  /** The time until the token expires. */
  leftMs(): number
}

export interface OwnerCredential extends Credential, OwnedMember {
  /** Whether the proof was that of this member's directory, which no entry in the log can end. */
  readonly isOwn: boolean
}

export interface TokenChecks {
  /** Throws unless the token is valid or has merely expired. */
  readonly verify: () => void
  readonly leftMs: () => number
}

export interface CredentialsOptions {
  readonly replica: Replica
  /** Returns the checks of a token that has just been verified. */
  readonly checksOf: (token: string) => TokenChecks
  readonly certificateRefusal: (certified: CertifiedUser) => NitroError | undefined
}

export class Credentials {
  private readonly options: CredentialsOptions

  constructor(options: CredentialsOptions) {
    this.options = options
  }

  /** Undefined while authentication is disabled, and while there is no state, which could answer nothing. */
  private get guarded(): Machine | undefined {
    const machine = this.options.replica.group?.machine
    return machine?.auth.enabled === true ? machine : undefined
  }

  /** A token that has just been verified, and has given this principal. */
  token(token: string, { user, authRevision }: Principal): TokenCredential {
    const name = nameOf(user)
    const { leftMs, verify } = this.options.checksOf(token)
    let verifiedAt = authRevision
    let verifiedUnder = this.guarded?.trust.authority
    const ended = (): NitroError | undefined => {
      const machine = this.guarded
      if (machine === undefined) return undefined
      const { auth, trust } = machine
      if (auth.revision === verifiedAt && trust.authority === verifiedUnder) return undefined
      if (auth.hasEnded(name, authRevision)) return invalidToken()
      try {
        verify()
      } catch (error) {
        return asNitroError(error)
      }
      verifiedAt = auth.revision
      verifiedUnder = trust.authority
      return undefined
    }
    return {
      ended,
      expired: () => (this.guarded !== undefined && leftMs() <= 0 ? invalidToken() : undefined),
      leftMs,
    }
  }

  certificate(certified: CertifiedUser): Credential {
    const { certificateRefusal, replica } = this.options
    return {
      ended: () => certificateRefusal(certified),
      expired: () =>
        replica.ports.clock.wallMs() > certified.endMs
          ? new NitroError('CertificateInvalid', 'the certificate of this connection has expired', {
              details: { reason: 'expired' },
            })
          : undefined,
    }
  }

  /** The proof of a member's data directory. It ends when that member is removed or replaced. */
  owner(member: string, keys: Uint8Array = this.keysOf(member)): OwnerCredential {
    const isCurrent = (): boolean => equalBytes(keys, this.keysOf(member))
    const isOwn = member === this.options.replica.options.name && isCurrent()
    const ended = (): NitroError | undefined =>
      isOwn || isCurrent()
        ? undefined
        : new NitroError('PermissionDenied', `the data directory of ${member} no longer belongs to a member`)
    return { member, keys, isOwn, ended, expired: () => undefined }
  }

  private keysOf(member: string): Uint8Array {
    const { dataDirectory, group, options } = this.options.replica
    if (member === options.name) return dataDirectory.keys.pair.publicKeys
    return (group && memberByName(group.configuration, member)?.keys) ?? emptyBytes
  }
}

export function isSame(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  return a === b || (a !== undefined && b !== undefined && equalBytes(a, b))
}

export function loggedOut(): NitroError {
  return new NitroError('InvalidAuthToken', 'the user has logged out', { details: { isLoggedOut: true } })
}

export function invalidToken(): NitroError {
  return new NitroError('InvalidAuthToken', 'the token is invalid or has expired')
}
