/**
 * Remembers passwords that were right a short while ago, so that frequent logins of a user do not cost a hash each time.
 *
 * Not the password is kept but its HMAC, made with a key of this process. It is kept under the credential that the password matched.
 * Every new password has a new credential, so a changed password, or one of a deleted user, is not found. A wrong password is never
 * found, so guessing stays as expensive as without this cache. An attacker who can read the memory of the process can try passwords
 * faster against an HMAC than against scrypt, so each HMAC is kept only for minutes.
 */
import { latin1, sameSecret, utf8 } from '../../../base/index.ts'
import type { Clock, Random, Secrets } from '../../../base/index.ts'

const keyBytes = 32

export interface PasswordCacheOptions {
  readonly secrets: Secrets
  readonly random: Random
  readonly clock: Clock
  /** How long a password is remembered after it was checked, in milliseconds. */
  readonly keepMs: number
  /** For how many credentials a password is remembered. Above this number the oldest password is forgotten. */
  readonly count: number
}

interface CachedPassword {
  readonly mac: Uint8Array
  readonly untilMs: number
}

/** The last right password of each credential. */
export class PasswordCache {
  private readonly options: PasswordCacheOptions
  /** The remembered passwords by credential, oldest first. */
  private readonly known = new Map<string, CachedPassword>()
  private key: Uint8Array | undefined

  constructor(options: PasswordCacheOptions) {
    this.options = options
  }

  /** Whether this password has recently matched the credential. */
  has(credential: Uint8Array, password: string): boolean {
    this.forgetOld()
    const known = this.known.get(latin1(credential))
    return known !== undefined && sameSecret(known.mac, this.macOf(password))
  }

  /** Notes that the password matches the credential. */
  add(credential: Uint8Array, password: string): void {
    const { clock, keepMs, count } = this.options
    const name = latin1(credential)
    this.known.delete(name)
    this.known.set(name, { mac: this.macOf(password), untilMs: clock.monotonicMs() + keepMs })
    const [oldest] = this.known.keys()
    if (this.known.size > count && oldest !== undefined) this.known.delete(oldest)
  }

  private forgetOld(): void {
    const nowMs = this.options.clock.monotonicMs()
    for (const [name, { untilMs }] of this.known) {
      if (untilMs > nowMs) return
      this.known.delete(name)
    }
  }

  private macOf(password: string): Uint8Array {
    const { secrets, random } = this.options
    this.key ??= random.bytes(keyBytes)
    return secrets.mac(this.key, utf8(password))
  }
}
