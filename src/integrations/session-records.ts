/** Reads and writes sessions so that a request which is still running cannot undo a logout, or overwrite what it has not changed. */
import { type Clock, NitroError, isNitroError } from '../../base/index.ts'
import type { Condition } from '../api/index.ts'
import { type StoreTime, key } from '../store/index.ts'
import { CallOrder } from './call-order.ts'
import { type Expiring, allUnexpired, leaseMs } from './expiry.ts'
import type { KeySpace } from './key-space.ts'
import type { ReadLevel } from './read-level.ts'
import { type Changes, changedNames, fieldsOf, merge } from './session-merge.ts'
import { type Decision, type Found, type SessionCall, SessionTurns, destroyed } from './session-turns.ts'
import { type ExpiringWrite, SharedLeases } from './shared-leases.ts'

/** The fields of a session that the frameworks manage. */
interface Session {
  readonly cookie?: {
    readonly expires?: Date | string | false | null
    readonly originalMaxAge?: number | null
    toJSON?(): Record<string, unknown>
  }
  readonly __fastifySessionMetadata?: { readonly generation: string }
  /** Version 9 of `@fastify/session` repeats the cookie's expiry here. */
  readonly expires?: unknown
  /** The frameworks' own sessions have this method. */
  readonly save?: unknown
  readonly [originField]?: object
}

/** A copy of a session can have this field. It holds an object that {@link SessionRecords.copied} has been told of. */
export const originField = '__nitrostateOrigin'

/** The version of a session that a request has read or written. */
interface Seen {
  readonly id: string
  readonly expiresAtMs: number
  readonly maxAgeMs: number
  /** See {@link withoutExpiry}. Undefined if the request has only renewed the session. */
  readonly content: string | undefined
  /** A revision at which the key held exactly this version, if one is known. */
  readonly revision?: number | undefined
}

/** A session as it was at the time of a call. Its caller may change it while the call waits for its turn. */
interface Snapshot {
  readonly key: string
  readonly text: string
  readonly version: Seen & { readonly content: string }
  /** The fields that the request has changed since its last successful save. Undefined if the whole session is written. */
  readonly changes?: Changes
}

/** For how long a mark replaces a destroyed session. */
const destroyedMs = 300_000
/** Only its lease ends a mark, so only the marks of about two seconds share one. */
const destroyedWidthMs = 2_048
const longestSkippedTouchMs = 60_000

/** Each method takes its place in the order of calls before it returns. */
export class SessionRecords {
  readonly #space: KeySpace
  readonly #clock: Clock
  readonly #ttlMs: number
  readonly #savesLazily: boolean
  readonly #leases: SharedLeases
  readonly #order: CallOrder
  readonly #turns: SessionTurns
  readonly #seen = new WeakMap<object, Seen>()
  /** The latest save of each session, until it is known to be written. */
  readonly #unsaved = new WeakMap<object, Snapshot>()

  /** With `savesLazily`, the save of an unchanged session is skipped as a touch is. */
  constructor(space: KeySpace, ttlMs: number, savesLazily: boolean, level: ReadLevel) {
    this.#space = space
    this.#clock = space.time.clock
    this.#ttlMs = ttlMs
    this.#savesLazily = savesLazily
    this.#leases = new SharedLeases(space.store)
    this.#order = new CallOrder(space.store)
    this.#turns = new SessionTurns(space.store, this.#leases, level)
  }

  async get(id: string): Promise<unknown> {
    const decide = (found: Found): Decision => {
      const record = found.record()
      if (record === undefined) return { finish: () => null }
      this.#seen.set(record.value, versionOf(id, record, found.revision))
      return { finish: () => record.value }
    }
    return this.#run(this.#space.key(id), { decide, isRead: true })
  }

  async all(): Promise<Record<string, unknown>> {
    // Without a prototype, `__proto__` is an id like any other.
    const sessions = Object.create(null) as Record<string, unknown>
    await this.#each((id, session) => (sessions[id] = session))
    Object.setPrototypeOf(sessions, Object.prototype)
    return sessions
  }

  async ids(): Promise<string[]> {
    const ids: string[] = []
    await this.#each((id) => ids.push(id))
    return ids
  }

  async count(): Promise<number> {
    let count = 0
    await this.#each(() => count++)
    return count
  }

  /** Notes that the framework goes on with a copy of what `get` gave it. */
  copied(session: object, copy: object): void {
    const seen = this.#seen.get(session)
    if (seen !== undefined) this.#seen.set(copy, seen)
  }

  /** Whether a request has changed its session since it read it or began to save it. A new session needs more than its cookie. */
  needsSave(id: string, session: Session): boolean {
    const known = this.#unsaved.get(session)?.version ?? this.#seenAs(id, session)
    return known ? known.content !== withoutExpiry(session) : JSON.stringify({ ...session, cookie: undefined }) !== '{}'
  }

  /** A session that is known to have been stored is only replaced. Any other is written unless it was just destroyed. */
  async set(id: string, session: Session): Promise<void> {
    if (!this.#hasChanged(id, session)) return this.touch(id, session, this.#savesLazily)
    const snapshot = this.#beginSave(id, session)
    const seen = this.#seenAs(id, session)
    if (seen && snapshot.changes) return this.#update(session, seen, snapshot, snapshot.changes)
    // The key outlasts the session, so after the known deadline only a read tells whether another request has renewed it.
    const mayHaveEnded = (): boolean => seen !== undefined && seen.expiresAtMs <= this.#clock.wallMs()
    await this.#run(snapshot.key, {
      decide: (found) => {
        const mayWrite = seen === undefined ? found.key !== 'destroyed' : found.key === 'value'
        return mayWrite && !(mayHaveEnded() && found.record() === undefined) ? this.#save(session, snapshot) : {}
      },
      withoutRead: async () => {
        if (mayHaveEnded()) return false
        const { value } = key(snapshot.key)
        if (seen === undefined) await this.#saveNow(session, snapshot, 'unless', value.eq(destroyed))
        else await this.#saveNow(session, snapshot, 'if', value.ne(destroyed))
        return true
      },
    })
  }

  /**
   * The stored text begins with the generation, the id and the deadline, so two comparisons check them without a read. A deadline
   * with more digits than the present time can sort before it, so a read confirms a refusal.
   */
  async replace(id: string, generation: string, session: Session): Promise<void> {
    if (!this.#hasChanged(id, session)) return this.touch(id, session, this.#savesLazily, generation)
    const snapshot = this.#beginSave(id, session)
    const seen = this.#seenAs(id, session)
    if (seen && snapshot.changes) return this.#update(session, seen, snapshot, snapshot.changes, generation)
    await this.#run(snapshot.key, {
      decide: (found) => (isOf(generation, found.record()) ? this.#save(session, snapshot) : { finish: throwEnded }),
      withoutRead: () => {
        const { value } = key(snapshot.key)
        const above = JSON.stringify({ generation, name: id, expiresAtMs: this.#clock.wallMs() })
        const below = `${JSON.stringify({ generation }).slice(0, -1)}-`
        return this.#saveNow(session, snapshot, 'if', value.gt(above), value.lt(below))
      },
    })
  }

  /**
   * Writes the request's cookie with the stored content, which may be newer than the request's. With a `generation`, it throws as
   * {@link replace} does.
   */
  async touch(id: string, session: Session | null, isLazy: boolean = true, generation?: string): Promise<void> {
    // A heartbeat passes on what `get` gave it, which is null once the session has ended.
    if (session === null) return
    const seen = this.#seenAs(id, session)
    const renewal = renewalOf(session, this.#space.time)
    const expiresAtMs = this.#deadline(renewal)
    const maxAgeMs = maxAgeOf(session)
    const slackMs = Math.min((expiresAtMs - this.#clock.wallMs()) / 10, longestSkippedTouchMs)
    const hasSameAge = (other: Seen): boolean => isSameAge(maxAgeMs, other.maxAgeMs)
    const isRecent = (other: Seen): boolean => isLazy && Math.abs(expiresAtMs - other.expiresAtMs) < slackMs
    // A save that is under way renews the session too.
    const saving = this.#unsaved.get(session)?.version
    if (saving !== undefined && hasSameAge(saving) && isRecent(saving)) return
    const onlyRenews = seen !== undefined && hasSameAge(seen) && saving === undefined
    // Fastify computes the expiry when a request begins, so a slow request has an earlier one than its successors.
    const isLater = (other: Seen): boolean =>
      onlyRenews && seen.expiresAtMs - slackMs < expiresAtMs && expiresAtMs < other.expiresAtMs
    if (onlyRenews && isRecent(seen) && generation === undefined) return
    const decide = (found: Found): Decision => {
      const record = found.record()
      if (generation !== undefined && !isOf(generation, record)) return { finish: throwEnded }
      // Another request may have ended the session, renewed it, or given it another age.
      if (record === undefined) return {}
      const current = versionOf(id, record)
      if (isLater(current) || (onlyRenews && (isRecent(current) || !hasSameAge(current)))) return {}
      const touched = this.#snapshot(id, { ...record.value, ...renewal })
      return {
        write: this.#writeOf(touched),
        // The request still has its own content.
        finish: () => this.#seen.set(session, { ...touched.version, content: this.#seenAs(id, session)?.content }),
      }
    }
    await this.#run(this.#space.key(id), { decide })
  }

  async destroy(id: string): Promise<void> {
    // With a lease of its own, the mark would take more of a quota than the session did.
    const write = { key: this.#space.key(id), text: destroyed, ttlMs: destroyedMs, widthMs: destroyedWidthMs }
    const withoutRead = async (): Promise<boolean> => {
      try {
        await this.#leases.write(write)
      } catch (error) {
        if (!isNitroError(error) || !['NoSpace', 'DiskFull', 'LimitExceeded'].includes(error.code)) throw error
        // A full cluster has no room for the mark, but must not refuse a logout.
        await this.#space.store.delete(write.key)
      }
      return true
    }
    await this.#run(write.key, { decide: () => ({ write }), withoutRead })
  }

  clear(): Promise<void> {
    return this.#order.exclusive(this.#space.prefix, () => this.#space.clear())
  }

  #run(name: string, call: SessionCall): Promise<unknown> {
    return this.#order.run(name, call, this.#turns.perform)
  }

  /** Applies a request's changes to the stored session. Throws `Conflict` after the write if it has left some of them out. */
  async #update(
    session: Session,
    seen: Seen,
    snapshot: Snapshot,
    changes: Changes,
    generation?: string,
  ): Promise<void> {
    const { id, revision } = seen
    const decide = (found: Found): Decision => {
      const record = found.record()
      if (generation !== undefined && !isOf(generation, record)) return { finish: throwEnded }
      if (record === undefined) return {}
      const { value, dropped } = merge(changes, record.value)
      const current = versionOf(id, record)
      // A mere renewal yields to a later one, and to a cookie that another request has changed.
      const writesCookie = changes.names.has('cookie')
        ? dropped.length === 0
        : current.expiresAtMs <= snapshot.version.expiresAtMs &&
          isSameAge(current.maxAgeMs, seen.maxAgeMs) &&
          fieldsOf(current.content).get('cookie') === changes.before.get('cookie')
      const { cookie } = (JSON.parse(snapshot.text) as Expiring<Session>).value
      return {
        write: this.#writeOf(this.#snapshot(id, writesCookie && cookie ? { ...value, cookie } : value)),
        finish: () => (dropped.length > 0 ? throwConflict(dropped) : this.#saved(session, snapshot)),
      }
    }
    // Most often nobody else has written, and then there is nothing to merge.
    const withoutRead = async (): Promise<boolean> =>
      revision !== undefined &&
      seen.expiresAtMs > this.#clock.wallMs() &&
      this.#saveNow(session, snapshot, 'if', key(snapshot.key).mod.eq(revision))
    await this.#run(snapshot.key, { decide, withoutRead })
  }

  async #each(visit: (id: string, session: unknown) => unknown): Promise<void> {
    await this.#order.settled(this.#space.prefix)
    for await (const [id, session] of allUnexpired(this.#space, 'object')) visit(id, session)
  }

  #seenAs(id: string, session: Session): Seen | undefined {
    const seen = this.#seen.get(session) ?? this.#seen.get(session[originField] ?? session)
    return seen?.id === id ? seen : undefined
  }

  /** Whether the content has to be written. Frameworks also save sessions that a request has left alone; other callers mean to write. */
  #hasChanged(id: string, session: Session): boolean {
    const seen = this.#seenAs(id, session)
    if (seen === undefined || typeof session.save !== 'function' || this.#unsaved.has(session)) return true
    return seen.content !== withoutExpiry(session)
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

  #snapshot(id: string, session: Session): Snapshot {
    const expiresAtMs = this.#deadline(session)
    const record = { generation: generationOf(id, session), name: id, expiresAtMs, value: session }
    return { key: this.#space.key(id), text: JSON.stringify(record), version: versionOf(id, record) }
  }

  #writeOf(snapshot: Snapshot): ExpiringWrite {
    const ttlMs = leaseMs(snapshot.version.expiresAtMs - this.#clock.wallMs())
    return { key: snapshot.key, text: snapshot.text, ttlMs }
  }

  #beginSave(id: string, session: Session): Snapshot {
    const whole = this.#snapshot(id, session)
    const changes = this.#changesOf(session, whole.version)
    const snapshot = changes ? { ...whole, changes } : whole
    this.#unsaved.set(session, snapshot)
    return snapshot
  }

  /** Undefined unless the session is a framework's, and has been read or written before. */
  #changesOf(session: Session, version: Snapshot['version']): Changes | undefined {
    const seen = this.#seenAs(version.id, session)
    if (seen?.content === undefined || typeof session.save !== 'function') return undefined
    const [before, after] = [fieldsOf(seen.content), fieldsOf(version.content)]
    const names = new Set(changedNames(before, after))
    // An earlier save may yet take effect, so a change that has been taken back since then counts too.
    const earlier = this.#unsaved.get(session)
    if (earlier !== undefined)
      for (const name of earlier.changes?.names ?? changedNames(before, fieldsOf(earlier.version.content)))
        names.add(name)
    if (!isSameAge(version.maxAgeMs, seen.maxAgeMs)) names.add('cookie')
    return { before, after, names }
  }

  #save(session: Session, snapshot: Snapshot): Decision {
    return { write: this.#writeOf(snapshot), finish: () => this.#saved(session, snapshot) }
  }

  /** Resolves with whether the session was written. */
  async #saveNow(
    session: Session,
    snapshot: Snapshot,
    when: 'if' | 'unless',
    ...conditions: Condition[]
  ): Promise<boolean> {
    const written = await this.#leases.write({ ...this.#writeOf(snapshot), when, conditions })
    if (written !== undefined) this.#saved(session, snapshot, written.revision)
    return written !== undefined
  }

  #saved(session: Session, snapshot: Snapshot, revision?: number): void {
    this.#seen.set(session, { ...snapshot.version, revision })
    if (this.#unsaved.get(session) === snapshot) this.#unsaved.delete(session)
  }
}

function versionOf(
  id: string,
  { value, expiresAtMs = Infinity }: Expiring<Session>,
  revision?: number,
): Snapshot['version'] {
  return { id, expiresAtMs, maxAgeMs: maxAgeOf(value), content: withoutExpiry(value), revision }
}

/** The fields that a touch replaces. A framework passes a `Date` that it has renewed; a text comes straight from the store. */
function renewalOf({ cookie }: Session, { clock, dateAheadMs }: StoreTime): Session {
  if (!cookie) return {}
  if (typeof cookie.expires !== 'string' || !cookie.originalMaxAge) return { cookie }
  return { cookie: { ...cookie, expires: new Date(clock.wallMs() + dateAheadMs() + cookie.originalMaxAge) } }
}

/** The JSON of a session, without the dates and the age that a touch renews. A fixed expiry stays. */
function withoutExpiry(session: Session): string {
  const cookie: Record<string, unknown> = session.cookie?.toJSON?.() ?? session.cookie ?? {}
  // Only version 9 of `@fastify/session` stores `maxAge`.
  const expires = (cookie['originalMaxAge'] ?? cookie['maxAge']) ? undefined : cookie['expires']
  return JSON.stringify({
    ...session,
    cookie: { ...cookie, expires, originalExpires: undefined, originalMaxAge: undefined },
    expires: session.expires === session.cookie?.expires ? undefined : session.expires,
  })
}

function generationOf(id: string, session: Session): string {
  return session['__fastifySessionMetadata']?.generation ?? id
}

function isOf(generation: string, record: Expiring<Session> | undefined): boolean {
  return record !== undefined && generationOf(record.name, record.value) === generation
}

function throwEnded(): never {
  throw Object.assign(new Error('the session has ended or was regenerated'), { code: 'ENOENT' })
}

function throwConflict(names: readonly string[]): never {
  const message = `another request has changed the session, so the changes of ${names.join(', ')} were not stored; reload the session and repeat them`
  throw new NitroError('Conflict', message, { retryable: false, executed: 'maybe' })
}

/** express-session computes the age anew from the clock, so it drifts by milliseconds. */
function isSameAge(oneMs: number, otherMs: number): boolean {
  return Math.abs(oneMs - otherMs) < 100
}

function maxAgeOf({ cookie }: Session): number {
  return cookie?.originalMaxAge ?? 0
}
