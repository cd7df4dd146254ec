/**
 * Serves the calls that rotate the certificate authority. Each step is one entry of the log, so a crash or a change of
 * leader leaves the rotation in one of its phases:
 *
 *   renewing   Both authorities are trusted. Members present the old one, and holders get a certificate of each.
 *   switched   Both are trusted. Members present the new one, and only that one issues.
 *   none       One authority is trusted.
 */
import { NitroError, emptyBytes, isNitroError } from '../../../base/index.ts'
import type { Certificates } from '../../../base/index.ts'
import { encodeTrustArgs } from '../../../execution/index.ts'
import type { Authority as StoredAuthority } from '../../../execution/index.ts'
import type { Engine, RequestOptions } from '../../api/index.ts'
import type { CallValue } from '../../wire/index.ts'
import type { Authority, CertifiedUser } from './authority.ts'

export interface RotationOptions {
  readonly authority: Authority
  readonly certificates: Certificates
  /** Commands as the owner, which members alone may send. */
  readonly engine: Engine
  readonly wallMs: () => number
  /** The certified users of this member's open connections. */
  readonly connected: () => readonly CertifiedUser[]
}

/** The ids of the authority in use, of the new one before the switch, and of the old one after it. Empty for none. */
type AuthorityIds = { readonly trust: string; readonly next: string; readonly previous: string }

export class Rotation {
  private readonly options: RotationOptions
  private known: { readonly of: StoredAuthority | undefined; readonly ids: AuthorityIds } | undefined

  constructor(options: RotationOptions) {
    this.options = options
  }

  private get stored(): StoredAuthority | undefined {
    return this.options.authority.machine().trust.authority
  }

  /** Cached, because every client with an identity keeps asking. */
  get ids(): AuthorityIds {
    const { stored } = this
    if (this.known !== undefined && this.known.of === stored) return this.known.ids
    const { authority, certificates } = this.options
    const trust = authority.id
    const ids = { trust, next: '', previous: '' }
    try {
      if (stored?.previous?.isInUse === true) ids.next = certificates.trustOf(stored.certificate)
      else if (stored?.previous !== undefined) ids.previous = certificates.trustOf(stored.previous.certificate)
    } catch {
      // A Byzantine member has written a certificate that can't be read, so there is nothing for clients to follow.
    }
    this.known = { of: stored, ids }
    return ids
  }

  status(): CallValue {
    const { authority, connected, wallMs } = this.options
    const { epoch = 0, previous } = this.stored ?? {}
    const old = previous === undefined ? [] : connected().filter((one) => one.holder !== '' && one.epoch !== epoch)
    const outstanding = authority.machine().trust.outstanding(wallMs())
    return {
      ...this.ids,
      epoch,
      outstanding: outstanding.map(({ name, endMs }) => ({ user: name.replace(/^user\//, ''), endMs })),
      connected: [...new Set(old.map(({ user }) => user))],
    }
  }

  /** Lets a connection outlive the rotation, and records the holder as renewed, if `certificate` is its new one. */
  async noteRenewed(certified: CertifiedUser, certificate: Uint8Array, options: RequestOptions): Promise<void> {
    const { authority, engine } = this.options
    const { epoch, previous } = this.stored ?? {}
    const { holder } = certified
    if (epoch === undefined || previous === undefined || holder === '') return
    if (certified.epoch !== epoch) {
      const shown = authority.userOf({ binding: emptyBytes, certificates: [certificate], isIssued: false })
      if (shown?.holder !== holder || shown.epoch !== epoch) return
      certified.epoch = epoch
    }
    const known = authority.machine().trust.holders.get(holder)
    if (known === undefined || known.renewedEpoch === epoch) return
    await engine.command('nitro trust', 'renewed', encodeTrustArgs({ epoch, holder }), options)
  }

  /** Removed members must not get a copy of the new secret, so this member first catches up with the log. */
  async begin(options: RequestOptions): Promise<void> {
    const { authority } = this.options
    await this.caughtUp(options)
    if (this.stored === undefined) throw new NitroError('NotFound', 'the cluster has no authority to rotate')
    if (this.stored.previous !== undefined) throw conflict('another rotation')
    await explained(authority.rotate(options))
  }

  async step(method: string, epoch: number, force: boolean, options: RequestOptions): Promise<void> {
    await explained(this.options.engine.command('nitro trust', method, encodeTrustArgs({ epoch, force }), options))
  }

  caughtUp(options: RequestOptions): Promise<Uint8Array> {
    return this.options.engine.query('auth', 'status', emptyBytes, options)
  }
}

const conflicts: Readonly<Record<string, string>> = {
  'another rotation': 'a rotation is under way already; "nitrostate trust rotate --finish" ends it',
  outstanding: 'some identities have not renewed; "nitrostate trust rotate --status" lists them',
  'not switched': 'the members still use the old authority',
}

function conflict(reason: string): NitroError {
  const message = conflicts[reason] ?? 'the authority was replaced meanwhile; see "nitrostate trust rotate --status"'
  return new NitroError('Conflict', message, { retryable: false, executed: 'no', details: { reason } })
}

/** Adds a message to `Conflict`, since the state machine returns only the code and the reason. */
async function explained(answer: Promise<unknown>): Promise<void> {
  try {
    await answer
  } catch (error) {
    throw isNitroError(error, 'Conflict') ? conflict(String(error.details['reason'])) : error
  }
}
