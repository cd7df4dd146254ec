/**
 * Hashes and verifies passwords with scrypt. This happens before a command is proposed, never when it is applied. Only
 * the resulting credential is stored (`execution/format/credential-codec.ts`).
 */
import { ByteReader, NitroError, latin1, sameSecret } from '../../../base/index.ts'
import type { Clock, Random, Scheduler, Secrets } from '../../../base/index.ts'
import {
  checkPasswordLength,
  credentialFormats,
  encodeCredential,
  passwordCost,
  passwordHashBytes,
  passwordSaltBytes,
} from '../../../execution/codec.ts'
import type { LoginOptions, RequestOptions } from '../../api/index.ts'
import { matchesBcrypt } from './bcrypt.ts'
import { LoginThrottle, throttleKey } from './login-throttle.ts'
import { PasswordCache } from './password-cache.ts'
import { FairQueue } from '../../waiting/index.ts'

/** A Byzantine member can store any credential. Verifying it may take 128 MiB, and some seconds. */
const costMax = { blocks: 2 ** 20, p: 8 }
/** How many passwords may be queued for hashing: per user, and in total. */
const waiting = { waitingPerUserMax: 256, waitingMax: 4_096 }
/** How long a right password is remembered, and for how many credentials. */
const known = { keepMs: 300_000, count: 10_000 }

export interface PasswordsOptions {
  readonly secrets: Secrets
  readonly random: Random
  readonly clock: Clock
  readonly scheduler: Scheduler
}

/** Creates and verifies credentials. Each hash takes over 100 ms of CPU, so their concurrency is limited. */
export class Passwords {
  private readonly secrets: Secrets
  private readonly random: Random
  private readonly hashes: FairQueue
  private readonly known: PasswordCache
  private readonly throttle: LoginThrottle
  private readonly clock: Clock
  private readonly scheduler: Scheduler
  /** The credential that is used for users that don't exist, so that their logins take as long as others. */
  private decoy: Uint8Array | undefined

  constructor({ secrets, random, clock, scheduler }: PasswordsOptions) {
    this.secrets = secrets
    this.random = random
    this.hashes = new FairQueue({ scheduler, concurrency: secrets.atOnce ?? 1, ...waiting })
    this.clock = clock
    this.scheduler = scheduler
    this.throttle = new LoginThrottle(clock, scheduler)
    this.known = new PasswordCache({ secrets, random, clock, ...known })
  }

  /** Hashes a password into a new credential. Throws `InvalidArgument`, and what {@link FairQueue.run} throws. */
  async credential(password: string, options?: RequestOptions): Promise<Uint8Array> {
    checkPasswordLength(password)
    const salt = this.random.bytes(passwordSaltBytes)
    const hash = await this.hashes.run('', () => this.secrets.derive(password, salt, passwordCost), options)
    return encodeCredential(salt, hash)
  }

  /**
   * Whether a password matches a credential; false without a credential, and for the empty password. The hashing queue is fair across user names,
   * and callers with too many failures are throttled first. Throws `InvalidArgument`, `UnsupportedFormat`,
   * `Overloaded`, `Timeout` or `signal.reason`.
   */
  async matches(
    user: string,
    credential: Uint8Array | undefined,
    password: string,
    options: LoginOptions = {},
  ): Promise<boolean> {
    checkPasswordLength(password)
    const { throttle } = this
    const name = throttleKey(user, options.address)
    const untilMs = this.clock.monotonicMs() + (options.timeoutMs ?? Infinity)
    for (;;) {
      const hasWaited = await throttle.wait(name, options)
      const leftMs = untilMs - this.clock.monotonicMs()
      const left = leftMs === Infinity ? options : { ...options, timeoutMs: Math.max(1, leftMs) }
      const isRight = await this.isRight(
        user,
        credential,
        password,
        left,
        () => !hasWaited && throttle.isThrottled(name),
      )
      if (isRight === undefined) continue
      if (isRight) throttle.recordSuccess(name)
      else throttle.recordFailure(name)
      return isRight
    }
  }

  /**
   * Resolves with undefined if `isHeld` reports, when the password leaves the queue, that the caller must be throttled
   * first.
   */
  private isRight(
    user: string,
    credential: Uint8Array | undefined,
    password: string,
    options: RequestOptions,
    isHeld: () => boolean,
  ): Promise<boolean | undefined> {
    const isKnown = (): boolean => credential !== undefined && this.known.has(credential, password)
    if (isKnown()) return Promise.resolve(true)
    // An earlier login may have checked the same password meanwhile.
    const check = async (): Promise<boolean> => isKnown() || this.derivesTo(credential, password)
    return this.hashes.run(user, async () => (isHeld() ? undefined : check()), options)
  }

  private async derivesTo(credential: Uint8Array | undefined, password: string): Promise<boolean> {
    if (credential === undefined || credential[0] === credentialFormats.revoked || password === '') {
      this.decoy ??= this.random.bytes(passwordSaltBytes)
      await this.secrets.derive(password, this.decoy, passwordCost)
      return false
    }
    const isRight =
      credential[0] === credentialFormats.bcrypt
        ? await matchesBcrypt(password, latin1(credential.subarray(1)), this.scheduler)
        : await this.matchesScrypt(password, credential)
    if (isRight) this.known.add(credential, password)
    return isRight
  }

  private async matchesScrypt(password: string, credential: Uint8Array): Promise<boolean> {
    const reader = new ByteReader(credential)
    if (reader.u8() !== credentialFormats.scrypt)
      throw new NitroError('UnsupportedFormat', 'a credential of a later version')
    const made = { logN: reader.u8(), r: reader.u8(), p: reader.u8() }
    if (2 ** made.logN * made.r > costMax.blocks || made.p > costMax.p || made.r === 0) {
      throw new NitroError('UnsupportedFormat', 'this password would cost too much to verify: root must set another')
    }
    const salt = reader.raw(passwordSaltBytes)
    const hash = reader.raw(passwordHashBytes)
    reader.finish()
    return sameSecret(hash, await this.secrets.derive(password, salt, made))
  }
}
