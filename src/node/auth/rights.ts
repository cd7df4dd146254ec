/**
 * Answers `auth.who`, `auth.allows` and `auth.namespaceKey`, with which services authenticate and authorize their own
 * callers against the cluster's users.
 */
import {
  NitroError,
  isNitroError,
  isReservedForServices,
  keyTags,
  latin1,
  prefixEnd,
  trustPurposes,
  utf8,
} from '../../../base/index.ts'
import type { Machine, Principal } from '../../../execution/index.ts'
import type { Access, Identified } from '../../api/index.ts'
import type { ClusterSecret } from '../trust/secret.ts'
import { nameOf } from './user-name.ts'

export interface RightsOptions {
  readonly machine: () => Machine
  /** The principal of a token. Throws `InvalidAuthToken`. */
  readonly ofToken: (token: string, mayBeExpired: boolean) => Promise<Principal>
  /** The user whom a certificate names. Throws `CertificateInvalid`, `CertificateRevoked`. */
  readonly ofCertificate: (certificate: Uint8Array) => string
  readonly secret: () => ClusterSecret | undefined
}

/** Callers may ask about themselves. Only the owner, root and services may ask about other users. */
export class Rights {
  private readonly options: RightsOptions

  constructor(options: RightsOptions) {
    this.options = options
  }

  async who(caller: Principal | 'owner', shown: string | Uint8Array): Promise<Identified> {
    const { ofCertificate, machine } = this.options
    const user = typeof shown === 'string' ? await this.userOfToken(shown) : ofCertificate(shown)
    const { auth } = machine()
    if (auth.enabled && !auth.users.has(nameOf(user))) {
      throw new NitroError('UserNotFound', `there is no user ${user} any more`, { details: { name: user } })
    }
    this.mayAsk(caller, user)
    return { user }
  }

  /** The error says if the token has not merely expired, because a service then also ends the calls that are open. */
  private async userOfToken(token: string): Promise<string> {
    const { ofToken } = this.options
    await ofToken(token, true).catch((error: unknown) => {
      if (!isNitroError(error, 'InvalidAuthToken')) throw error
      throw new NitroError(error.code, error.message, { details: { reason: 'ended', ...error.details } })
    })
    return (await ofToken(token, false)).user
  }

  allows(caller: Principal | 'owner', user: string, access: Access, key: Uint8Array): boolean {
    this.mayAsk(caller, user)
    const bytes = latin1(key)
    return (['read', 'write'] as const).every((mode) => access === opposite[mode] || this.may(user, mode, bytes))
  }

  /**
   * Returns the key for a namespace's encrypted settings. Throws `PermissionDenied` unless the caller may read the
   * product's keys of that namespace, `EncryptionRequired` if the cluster has no authority, and `NotFound` if it has
   * not had `earlier` rotations.
   */
  namespaceKey(caller: Principal | 'owner', namespace: string, earlier = 0): Uint8Array {
    const start = `\0${keyTags.product}${latin1(utf8(namespace))}/`
    if (caller !== 'owner' && !this.may(caller.user, 'read', start, prefixEnd(start))) {
      throw new NitroError('PermissionDenied', `the key of ${namespace} requires permission to read its settings`)
    }
    const secret = this.options.secret()
    if (this.options.machine().trust.authority === undefined) {
      const message = 'secrets need a cluster with an authority; the first "nitrostate invite" makes it'
      throw new NitroError('EncryptionRequired', message)
    }
    if (secret === undefined) throw new NitroError('Unavailable', 'this member has not got the cluster secret')
    const asked = secret.inUseAndEarlier(this.options.machine())[earlier]
    if (asked === undefined) throw new NitroError('NotFound', `there is no key from ${earlier} rotations ago`)
    return Uint8Array.from(asked.derive(`${trustPurposes.namespace} ${namespace}`))
  }

  private may(user: string, mode: 'read' | 'write', start: string, end = `${start}\0`): boolean {
    const { auth, gate } = this.options.machine()
    try {
      gate.range({ isOwner: false, name: nameOf(user), authRevision: auth.revision }, mode, start, end)
      return true
    } catch (error) {
      if (isNitroError(error, 'PermissionDenied') || isNitroError(error, 'UserEmpty')) return false
      throw error
    }
  }

  /** Throws `PermissionDenied`. */
  private mayAsk(caller: Principal | 'owner', about: string): void {
    const { auth } = this.options.machine()
    if (caller === 'owner' || !auth.enabled || caller.user === about || isReservedForServices(caller.user)) return
    if (auth.accessOf(nameOf(caller.user))?.root === true) return
    throw new NitroError('PermissionDenied', 'only root and services may ask about others')
  }
}

const opposite = { read: 'write', write: 'read' } as const
