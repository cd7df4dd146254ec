/** Reads and writes sessions so that a request which is still running cannot undo a logout. */
import { type Clock, NitroError, isNitroError } from '../../base/index.ts'
import type { Condition } from '../api/index.ts'
import { type StoreTime, key } from '../store/index.ts'
import { allUnexpired, leaseMs, unexpired } from './expiry.ts'
import type { KeySpace } from './key-space.ts'
import { type ExpiringWrite, SharedLeases } from './shared-leases.ts'
import { WriteOrder } from './write-order.ts'

/** The fields of a session that the frameworks manage. */
interface Session {
  readonly cookie?: { readonly expires?: Date | string | false | null; readonly originalMaxAge?: number | null }
  readonly __fastifySessionMetadata?: { readonly generation: string }
}

/** The version of a session that a request has read or written. */
interface Seen {
  readonly id: string
  readonly revision: number
  readonly expiresAtMs: number
  readonly maxAgeMs: number
}

/** The value that replaces a destroyed session, and for how long. */
const destroyed = ''
const destroyedMs = 300_000
const longestSkippedTouchMs = 60_000

export class SessionRecords {
  readonly #space: KeySpace
  readonly #clock: Clock
  readonly #ttlMs: number
  readonly #leases: SharedLeases
  readonly #order = new WriteOrder()
  readonly #seen = new WeakMap<object, Seen>()

  constructor(space: KeySpace, ttlMs: number) {
    this.#space = space
    this.#clock = space.time.clock
    this.#ttlMs = ttlMs
    this.#leases = new SharedLeases(space.store)
  }

  async get(id: string): Promise<object | null> {
    const entry = await this.#space.store.get(this.#space.key(id))
    const stored = unexpired<Session>(entry, 'object', this.#clock)
    if (entry === undefined || stored === undefined) return null
    const { value, expiresAtMs = Infinity } = stored
    this.#seen.set(value, { id, revision: entry.modRevision, expiresAtMs, maxAgeMs: maxAgeOf(value) })
    return value
  }

  async all(): Promise<Record<string, unknown>> {
    // Without a prototype, `__proto__` is an id like any other.
    const sessions = Object.create(null) as Record<string, unknown>
    for await (const [id, session] of allUnexpired(this.#space, 'object')) sessions[id] = session
    Object.setPrototypeOf(sessions, Object.prototype)
    return sessions
  }

  async count(): Promise<number> {
    let count = 0
    for await (const _ of allUnexpired(this.#space, 'object')) count++
    return count
  }

  /** Notes that the framework goes on with a copy of what `get` gave it. */
  copied(session: object, copy: object): void {
    const seen = this.#seen.get(session)
    if (seen !== undefined) this.#seen.set(copy, seen)
  }

  /** A session that is known to have been stored is only replaced. Any other is written unless it was just destroyed. */
  async set(id: string, session: Session): Promise<void> {
    const { value } = key(this.#space.key(id))
    const seen = this.#seenAs(id, session)
    if (seen === undefined) await this.#write(id, session, 'unless', value.eq(destroyed))
    // The key outlasts the session, so after the known deadline only a read tells whether another request has renewed it.
    else if (seen.expiresAtMs > this.#clock.wallMs() || (await this.get(id)) !== null)
      await this.#write(id, session, 'if', value.ne(destroyed))
  }

  /**
   * The stored text begins with the generation, the id and the deadline, so two comparisons check them without a read. A deadline
   * with more digits than the present time can sort before it, so a read confirms a refusal.
   */
  async replace(id: string, generation: string, session: Session): Promise<void> {
    const { value } = key(this.#space.key(id))
    const start = JSON.stringify({ generation }).slice(0, -1)
    const writeAbove = (text: string): Promise<boolean> =>
      this.#write(id, session, 'if', value.gt(text), value.lt(`${start}-`))
    if (await writeAbove(JSON.stringify({ generation, name: id, expiresAtMs: this.#clock.wallMs() }))) return
    if ((await this.get(id)) !== null && (await writeAbove(`${start},`))) return
    throw Object.assign(new Error('the session has ended or was regenerated'), { code: 'ENOENT' })
  }

  /** Writes the request's cookie with the stored content, which may be newer than the request's. */
  async touch(id: string, session: Session | null): Promise<void> {
    // A heartbeat passes on what `get` gave it, which is null once the session has ended.
    if (session === null) return
    const seen = this.#seenAs(id, session)
    const renewal = renewalOf(session, this.#space.time)
    const expiresAtMs = this.#deadline(renewal)
    const slackMs = Math.min((expiresAtMs - this.#clock.wallMs()) / 10, longestSkippedTouchMs)
    // express-session computes the age anew from the clock, so it drifts by milliseconds.
    const hasSameAge = (other: Seen): boolean => Math.abs(maxAgeOf(session) - other.maxAgeMs) < 100
    const isRecent = (other: Seen): boolean => Math.abs(expiresAtMs - other.expiresAtMs) < slackMs
    const onlyRenews = seen !== undefined && hasSameAge(seen)
    if (onlyRenews && isRecent(seen)) return
    for (;;) {
      const stored = await this.get(id)
      const current = stored && this.#seenAs(id, stored)
      // Another request may have ended the session, renewed it, or given it another age.
      if (!current || (onlyRenews && (isRecent(current) || !hasSameAge(current)))) return
      const touched = { ...stored, ...renewal }
      if (await this.#write(id, touched, 'if', key(this.#space.key(id)).mod.eq(current.revision)))
        return this.copied(touched, session)
    }
  }

  async destroy(id: string): Promise<void> {
    const { store } = this.#space
    const name = this.#space.key(id)
    try {
      // The mark has no deadline in its value, so it needs an exact lease.
      await this.#order.after(name, () => store.put(name, destroyed, { ttlMs: destroyedMs }))
    } catch (error) {
      if (!isNitroError(error) || !['NoSpace', 'DiskFull', 'LimitExceeded'].includes(error.code)) throw error
      // A full cluster has no room for the mark, but must not refuse a logout.
      await store.delete(name)
    }
  }

  clear(): Promise<void> {
    return this.#order.afterAll(() => this.#space.clear())
  }

  #seenAs(id: string, session: object): Seen | undefined {
    const seen = this.#seen.get(session)
    return seen?.id === id ? seen : undefined
  }

  #deadline({ cookie }: Session): number {
    if (!cookie?.expires) return this.#clock.wallMs() + this.#ttlMs
    const atMs = new Date(cookie.expires).getTime()
    if (!Number.isNaN(atMs)) return atMs - this.#space.time.dateAheadMs()
    // After a successful save, Fastify would throw an error that names no cause.
    throw new NitroError(
      'InvalidArgument',
      "the session's expiry is not a valid date; cookie.maxAge must be a finite number of milliseconds",
    )
  }

  /** Resolves with whether the session was written. */
  async #write(id: string, session: Session, when: 'if' | 'unless', ...conditions: Condition[]): Promise<boolean> {
    const expiresAtMs = this.#deadline(session)
    const maxAgeMs = maxAgeOf(session)
    const generation = session['__fastifySessionMetadata']?.generation ?? id
    const text = JSON.stringify({ generation, name: id, expiresAtMs, value: session })
    const ttlMs = leaseMs(expiresAtMs - this.#clock.wallMs())
    const write: ExpiringWrite = { key: this.#space.key(id), text, ttlMs, when, conditions }
    const written = await this.#order.write(
      write.key,
      () => this.#leases.write(write),
      () => this.#leases.writeAlone(write),
    )
    if (written === undefined) return false
    this.#seen.set(session, { id, revision: written.revision, expiresAtMs, maxAgeMs })
    return true
  }
}

/** The fields that a touch replaces. A framework passes a `Date` that it has renewed; a text comes straight from the store. */
function renewalOf({ cookie }: Session, { clock, dateAheadMs }: StoreTime): Session {
  if (!cookie) return {}
  if (typeof cookie.expires !== 'string' || !cookie.originalMaxAge) return { cookie }
  return { cookie: { ...cookie, expires: new Date(clock.wallMs() + dateAheadMs() + cookie.originalMaxAge) } }
}

function maxAgeOf({ cookie }: Session): number {
  return cookie?.originalMaxAge ?? 0
}
