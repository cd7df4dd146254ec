/** Serves the calls that connect the two credentials of a user: a certificate for a signing key, and the reverse. */
import { NitroError, emptyBytes, flagNumbers, latin1, utf8 } from '../../../base/index.ts'
import type { Fields, Signatures } from '../../../base/index.ts'
import { certificateRequestText, encodeKeyArgs } from '../../../execution/codec.ts'
import type { Machine } from '../../../execution/index.ts'
import type { Engine, RequestOptions } from '../../api/index.ts'
import type { CertifiedUser } from './authority.ts'

export interface KeyCallPorts {
  /** Commands as the owner. */
  readonly engine: Engine
  readonly machine: () => Machine
}

/**
 * Runs `issue` for the user whose key has signed a request for a certificate. A request that is replayed yields only
 * another certificate for the same private key. Throws `AuthFailed`.
 */
export async function certifyByKey<T>(
  { engine, machine, signatures }: KeyCallPorts & { readonly signatures: Signatures },
  fields: Fields,
  options: RequestOptions,
  issue: (user: string, publicKey: Uint8Array, key: Uint8Array) => Promise<T>,
): Promise<T> {
  mustHaveFlag(machine())
  const request = { user: fields.text('user'), key: fields.bytes('key'), publicKey: fields.bytes('publicKey') }
  const { user, key, publicKey } = request
  if (!signatures.verify(key, certificateRequestText(request), fields.bytes('signature'))) throw unknownKey(user)
  const mustBeKey = async (): Promise<void> => {
    await engine.query('auth', 'status', emptyBytes, options)
    if (!machine().trust.isKeyOf(latin1(utf8(user)), key)) throw unknownKey(user)
  }
  await mustBeKey()
  const issued = await issue(user, publicKey, key)
  // A revocation that came meanwhile does not cover the new serial number.
  await mustBeKey()
  return issued
}

/** Gives the holder of a certificate a key. Throws `CertificateInvalid`, and as {@link addKeyFor}. */
export function addKeyOfHolder(
  ports: KeyCallPorts,
  by: CertifiedUser | undefined,
  key: Uint8Array,
  options: RequestOptions,
): Promise<void> {
  if (by !== undefined && by.holder !== '') return addKeyFor(ports, by.user, key, options, by.device ?? by.serial)
  const message = 'only the holder of a certificate of this cluster can add a key, on an encrypted connection'
  return Promise.reject(new NitroError('CertificateInvalid', message))
}

/**
 * Adds a key on this member's word. A key never expires, so the caller must have shown a credential that renews itself
 * anyway, and no mere token. Throws `UnsupportedVersion`, `SignatureRequired`, `UserNotFound`, `LimitExceeded`.
 */
export async function addKeyFor(
  { engine, machine }: KeyCallPorts,
  user: string,
  key: Uint8Array,
  options: RequestOptions | undefined,
  device?: number,
): Promise<void> {
  mustHaveFlag(machine())
  const { auth, trust } = machine()
  if (trust.isKeyOf(latin1(utf8(user)), key)) return
  if (auth.unsignedRole !== undefined) {
    const message = `signatures are required, so no member can give ${user} a key: ask an administrator for an invite`
    throw new NitroError('SignatureRequired', message)
  }
  await engine.command(
    'nitro trust',
    'addKey',
    encodeKeyArgs({ user, key, authRevision: auth.revision, ...(device !== undefined && { device }) }),
    options,
  )
}

function mustHaveFlag({ activation }: Machine): void {
  if (!activation.flagOn(flagNumbers.signedCommands))
    throw new NitroError('UnsupportedVersion', 'keys need a BFT cluster with flag 15; see "nitrostate status"')
}

function unknownKey(user: string): NitroError {
  const message = `the cluster does not know this key of ${user}: it was revoked, or its invite no longer works`
  return new NitroError('AuthFailed', message, { details: { reason: 'key' } })
}
