/** The store for express-session and `@fastify/session`. */
import { NitroError, OptionRules, isError, messageOf, stackOf, systemWarn, warnOnce } from '../../base/index.ts'
import type { Store } from '../api/index.ts'
import { KeySpace, type PrefixOptions, checkStore } from './key-space.ts'
import { SessionRecords, originField } from './session-records.ts'

/** Options of {@link sessionStore}. */
export interface SessionStoreOptions<Base extends object = object> extends PrefixOptions {
  /** For express-session: its class `session.Store`. Fastify needs none. */
  readonly base?: (abstract new () => Base) | undefined
  /** How long an unused session lasts if its cookie has neither `maxAge` nor `expires`, in milliseconds. Default: one day. */
  readonly ttlMs?: number | undefined
  /**
   * For Fastify, which otherwise writes on every request unless `rolling` is false: renews an unchanged session as seldom as with
   * Express, so it may end up to a minute early. Default false.
   */
  readonly renewLazily?: boolean | undefined
}

/**
 * What the frameworks call. The callbacks receive the errors of the store. If a callback throws after a success, it is called again
 * with that exception. If it throws when it is given an error, that becomes a process warning. A callback must not be `async`, because
 * express-session drops the promises of some.
 */
export interface SessionStore {
  /** Gives the session, or null if there is none. */
  get<Session>(id: string, done: (error: unknown, session?: Session | null) => void): void
  /** Saves a session as JSON, unless it has been destroyed. A framework's session that has not changed is only renewed. */
  set(id: string, session: object, done?: (error?: unknown) => void): void
  /** For Fastify: replaces a session of this generation, or fails with the code `ENOENT`. */
  compareAndSet(id: string, generation: string, session: object, done?: (error?: unknown) => void): void
  /** Renews a session that exists, and leaves its content as it is. Outside a request, pass the session that `get` gave you. */
  touch(id: string, session: object, done?: (error?: unknown) => void): void
  /** Ends a session. Its id cannot be used for five minutes. */
  destroy(id: string, done?: (error?: unknown) => void): void
  /** Gives all sessions by their ids. */
  all<Session>(done: (error: unknown, sessions?: Record<string, Session>) => void): void
  /** Gives the ids of all sessions. */
  ids(done: (error: unknown, ids?: string[]) => void): void
  /** Counts the sessions by reading them all. */
  length(done: (error: unknown, length?: number) => void): void
  /** Ends all sessions. */
  clear(done?: (error?: unknown) => void): void
}

/**
 * Without a callback, each method of {@link SessionStore} returns a promise. You may ignore it, because a failure causes no unhandled
 * rejection. The first failure gives a process warning.
 */
export interface SessionPromises {
  get<Session>(id: string): Promise<Session | null>
  set(id: string, session: object): Promise<void>
  compareAndSet(id: string, generation: string, session: object): Promise<void>
  touch(id: string, session: object): Promise<void>
  destroy(id: string): Promise<void>
  all<Session>(): Promise<Record<string, Session>>
  ids(): Promise<string[]>
  length(): Promise<number>
  clear(): Promise<void>
}

type Callback<T> = (error: unknown, result?: T) => unknown

interface ExpressStore {
  createSession(request: unknown, session: object): object
}

const rules = new OptionRules<SessionStoreOptions>(
  { base: 'function', prefix: 'string', ttlMs: 'number', renewLazily: 'boolean' },
  { critical: true, strict: true },
)

/**
 * Returns a store for express-session or `@fastify/session`. The default prefix is `sessions/`. Throws `InvalidArgument`.
 *
 * The calls on one session take effect in their order, awaited or not, among all session stores of one node or client. A node or client
 * that closes waits up to a second for them.
 *
 * The id of a destroyed session cannot be used for five minutes. With Express or `renewLazily`, an unchanged session is renewed only
 * after a minute or a tenth of its `maxAge`, whichever is less, so it may end that much early. Deadlines follow the clocks of your
 * processes. The key of an expired session may stay for another tenth of its time to live, because keys share leases.
 *
 * With Fastify, `request.session` has a field `__nitrostateOrigin`, which JSON leaves out. By it, the store recognizes the session
 * that the request has read.
 */
export function sessionStore<Base extends object = object>(
  store: Store,
  options: SessionStoreOptions<Base> = {},
): SessionPromises & NoInfer<Base> & SessionStore {
  checkStore(store, 'sessionStore')
  rules.check(options, 'sessionStore')
  const ttlMs = options.ttlMs ?? 86_400_000
  if (ttlMs <= 0) throw new NitroError('InvalidArgument', `ttlMs is ${ttlMs}; it must be above 0`)
  const space = new KeySpace(store, options.prefix ?? 'sessions/')
  const records = new SessionRecords(space, ttlMs, Boolean(options.base ?? options.renewLazily))
  const methods: SessionStore = {
    get: (id, done) => callBack(records.get(id), options.base || !done ? done : withOrigin(records, done)),
    set: (id, session, done) => callBack(records.set(id, session), done),
    compareAndSet: (id, generation, session, done) => callBack(records.replace(id, generation, session), done),
    touch: (id, session, done) => callBack(records.touch(id, session), done),
    destroy: (id, done) => callBack(records.destroy(id), done),
    all: (done) => callBack(records.all(), done),
    ids: (done) => callBack(records.ids(), done),
    length: (done) => callBack(records.count(), done),
    clear: (done) => callBack(records.clear(), done),
  }
  // The first thing that express-session calls is `on`.
  const instance = options.base ? expressStore(options.base, records) : { on: refuseBase }
  return Object.assign(instance as Base, methods as SessionPromises & SessionStore)
}

function expressStore(base: abstract new () => object, records: SessionRecords): object {
  if (!('createSession' in Object(base.prototype))) refuseBase()
  class NitroSessionStore extends (base as new () => ExpressStore) {
    override createSession(request: unknown, session: object): object {
      const copy = super.createSession(request, session)
      records.copied(session, copy)
      return copy
    }
  }
  return new NitroSessionStore()
}

/** Stands for the version of a session that `get` has given out. */
class Origin {
  toJSON(): undefined {
    return undefined
  }
}

/**
 * Fastify has no hook like `createSession`. It copies the session with `for...in` during the callback, so an inherited field reaches
 * its copy, while other callers keep a plain object.
 */
function withOrigin<T>(records: SessionRecords, done: Callback<T>): Callback<T> {
  return (...answer) => {
    const [, session] = answer
    if (!session || !('cookie' in Object(session))) return done(...answer)
    const origin = new Origin()
    records.copied(session, origin)
    Object.setPrototypeOf(session, { [originField]: origin })
    try {
      return done(...answer)
    } finally {
      if (Object.isExtensible(session)) Object.setPrototypeOf(session, Object.prototype)
    }
  }
}

function refuseBase(): never {
  throw new NitroError('InvalidArgument', 'for express-session, call sessionStore(store, { base: session.Store })')
}

/** Returns `work` if there is no callback. Only the callback reaches the framework's error handling, and nobody catches what it throws. */
function callBack<T>(work: Promise<unknown>, done?: Callback<T>): unknown {
  if (!done) {
    work.catch(warnOfFailure)
    return work
  }
  work
    .then((result) => done(null, result as T))
    .catch((error: unknown) => done(error || new Error(`the callback threw ${messageOf(error)}`)))
    .catch(warnOfException)
  return undefined
}

function warnOfException(error: unknown): void {
  const text = messageOf(stackOf(error) ?? error)
  systemWarn(`a callback of the session store threw, so its request may get no answer: ${text}`)
}

function warnOfFailure(error: unknown): void {
  if (isError(error))
    warnOnce('sessionStore', () => `a call of the session store failed, and had no callback: ${error.message}`)
}
