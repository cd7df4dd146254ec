/**
 * The node's side of device enrolment and login. A device authenticates by signing a challenge with a key that never
 * leaves it. The challenge is the base64url of
 *
 *   u8 format 1, 16 random bytes, uint expiry in log time, HMAC-SHA-256 of a label, the device and the preceding bytes
 *
 * Any member can verify another member's challenge, so a page need not reach the same member twice.
 */
import {
  ByteReader,
  ByteWriter,
  NitroError,
  concatBytes,
  copyData,
  emptyBytes,
  hex,
  latin1,
  sameSecret,
  utf8,
} from '../../../base/index.ts'
import type { Crypto, Random, Secrets, Signatures } from '../../../base/index.ts'
import { deviceIdleMs, encodeTrustArgs } from '../../../execution/index.ts'
import type { Device, Machine } from '../../../execution/index.ts'
import { requestRules } from '../../api/codec.ts'
import type { DeviceLogin, Devices, Engine, RequestOptions } from '../../api/index.ts'
import { decodeInvite } from '../../identity/index.ts'
import { addKeyFor } from '../trust/key-calls.ts'
import type { TrustService } from '../trust/service.ts'
import { base64url } from './tokens.ts'

const format = 1
const idBytes = 16
const randomBytes = 16
const macBytes = 32
/** How long a device may take to sign. */
const challengeMs = 60_000
const dayMs = 86_400_000
/** Domain separation: tokens are signed with the same key, but never contain spaces. */
const label = utf8('challenge for a device ')

export interface LocalDevicesOptions {
  readonly secrets: Secrets
  readonly signatures: Signatures
  readonly random: Random
  readonly crypto: Crypto
  /** The engine of the owner. */
  readonly engine: Engine
  readonly admitted: TrustService['admitted']
  readonly machine: () => Machine
  readonly logTime: () => number
  /** Tries to catch up with the cluster, and returns whether that has succeeded. */
  readonly catchUpForRenewal: (options: RequestOptions | undefined) => Promise<boolean>
  readonly tokenOf: (user: string, login: string) => string
  readonly tokenTtlMs: number
}

export class LocalDevices implements Devices {
  private readonly options: LocalDevicesOptions
  /** Answered challenges and their expiry times, to prevent replay. */
  private readonly answered = new Map<string, number>()

  constructor(options: LocalDevicesOptions) {
    this.options = options
  }

  async add(invite: string, givenKey: Uint8Array, options?: RequestOptions): Promise<DeviceLogin> {
    requestRules.check(options, 'add')
    const publicKey = copyData(givenKey)
    const { admitted, crypto, signatures, tokenOf } = this.options
    if (!signatures.isPublicKey(publicKey)) throw new NitroError('InvalidArgument', 'the key is no point on P-256')
    const { number, secret } = decodeInvite(invite)
    await this.caughtUp(options)
    const { kind = 'user' } = this.enabled().trust.invites.get(number) ?? {}
    if (kind !== 'user') {
      const message = `the invite is for a ${kind === 'member' ? 'machine' : kind}; devices need one for a person`
      throw new NitroError('InviteInvalid', message, { details: { reason: `for a ${kind}` } })
    }
    const id = crypto.sha256(publicKey).slice(0, idBytes)
    const { name: user } = await admitted({ number, secret }, id, { endMs: 0, device: publicKey }, options)
    await this.caughtUp(options)
    this.mustKnow(id)
    return { device: base64url(id), user, token: tokenOf(user, hex(id)) }
  }

  /** The lifetime of a login token. */
  get tokenTtlMs(): number {
    return this.options.tokenTtlMs
  }

  /** The id of the device that has this public key. */
  idOf(publicKey: Uint8Array): string {
    return base64url(this.options.crypto.sha256(publicKey).slice(0, idBytes))
  }

  challenge(device: string): string {
    const { logTime, random } = this.options
    const writer = new ByteWriter(64)
    writer.u8(format)
    writer.raw(random.bytes(randomBytes))
    writer.uint(logTime() + challengeMs)
    const body = writer.take()
    return base64url(concatBytes([body, this.macOf(device, body)]))
  }

  /** `loggedIn` is the user of a token that the caller has also shown, and that has not ended. */
  async login(
    device: string,
    challenge: string,
    givenSignature: Uint8Array,
    options?: RequestOptions,
    loggedIn?: string,
  ): Promise<DeviceLogin> {
    requestRules.check(options, 'login')
    const signature = copyData(givenSignature)
    const { engine, logTime, signatures, tokenOf } = this.options
    const endMs = this.endOf(device, challenge)
    const mustBeOpen = (): void => {
      if (endMs <= logTime() || this.answered.has(challenge))
        throw refused(
          'the challenge is not for this device, or was answered, or is older than a minute: ask for another',
        )
    }
    mustBeOpen()
    const id = Buffer.from(device, 'base64url')
    let isCurrent = true
    // The device may have been enrolled or revoked just now.
    if (loggedIn === undefined || loggedIn !== this.known(id)?.user) await this.caughtUp(options)
    else isCurrent = await this.options.catchUpForRenewal(options)
    // A copy of this answer may have come first.
    mustBeOpen()
    const known = this.mustKnow(id)
    if (!signatures.verify(known.key, utf8(challenge), signature)) throw refused('the device has not signed this')
    this.noteAnswered(challenge, endMs)
    // Update the device's last-used time at most once a day.
    if (isCurrent && known.usedMs + dayMs <= logTime())
      await engine.command('nitro trust', 'device', encodeTrustArgs({ id }), options)
    // A revocation that came meanwhile would not cover the new token.
    this.mustKnow(id)
    return { device, user: known.user, token: tokenOf(known.user, hex(id)) }
  }

  /** Makes the key of a device that logs in a signing key of its user, and returns that user. Throws as `addKeyFor`. */
  async letSign(device: string, challenge: string, signature: Uint8Array, options: RequestOptions): Promise<string> {
    const { user } = await this.login(device, challenge, signature, options)
    const known = this.known(Buffer.from(device, 'base64url'))
    if (known?.user !== user) throw refused('the device is not known any more: it needs an invite')
    await addKeyFor(this.options, user, known.key, options)
    return user
  }

  private mustKnow(id: Uint8Array): Device {
    const known = this.known(id)
    if (known === undefined) throw refused('the device is not known, or not any more: it needs an invite')
    return known
  }

  private known(id: Uint8Array): Device | undefined {
    const { auth, trust } = this.enabled()
    const device = trust.devices.get(latin1(id))
    const isGood =
      device !== undefined &&
      device.usedMs + deviceIdleMs > this.options.logTime() &&
      auth.users.has(latin1(utf8(device.user)))
    return isGood ? device : undefined
  }

  /** Returns the expiry of a challenge, or 0 if no member issued it for this device. */
  private endOf(device: string, challenge: string): number {
    const bytes = Buffer.from(challenge, 'base64url')
    const body = bytes.subarray(0, -macBytes)
    // Accept only the canonical encoding, or a challenge could be replayed in another one.
    const isOurs = base64url(bytes) === challenge && sameSecret(this.macOf(device, body), bytes.subarray(-macBytes))
    if (!isOurs) return 0
    const reader = new ByteReader(body)
    if (reader.u8() !== format) return 0
    reader.raw(randomBytes)
    return reader.uint()
  }

  private noteAnswered(challenge: string, endMs: number): void {
    const nowMs = this.options.logTime()
    for (const [one, end] of this.answered) {
      if (end > nowMs) break
      this.answered.delete(one)
    }
    this.answered.set(challenge, endMs)
  }

  private macOf(device: string, body: Uint8Array): Uint8Array {
    const { signingKey } = this.enabled().auth
    return this.options.secrets.mac(signingKey, concatBytes([label, utf8(`${device} `), body]))
  }

  /** Throws `AuthNotEnabled`. */
  private enabled(): Machine {
    const machine = this.options.machine()
    if (machine.auth.enabled) return machine
    throw new NitroError('AuthNotEnabled', 'permissions are not in force')
  }

  private async caughtUp(options: RequestOptions | undefined): Promise<void> {
    await this.options.engine.query('auth', 'status', emptyBytes, options)
  }
}

function refused(why: string): NitroError {
  return new NitroError('AuthFailed', why)
}
