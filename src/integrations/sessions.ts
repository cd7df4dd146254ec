/** The store for express-session and `@fastify/session`. */
import {
  NitroError,
  OptionRules,
  isError,
  isNitroError,
  messageOf,
  stackOf,
  systemWarn,
  warnOnce,
} from '../../base/index.ts'
import type { Store } from '../api/index.ts'
import { KeySpace, type PrefixOptions, checkStore } from './key-space.ts'
import { ExpressSessions, type StoreClass } from './session-express.ts'
import { readLevel } from './read-level.ts'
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
  /**
   * With `leased`, a member reads sessions without asking the leader. If its virtual machine is frozen with all its clocks, it may then
   * accept a destroyed session for 150 ms after it resumes. Default `linearizable`.
   */
  readonly consistency?: 'linearizable' | 'leased' | undefined
}

/**
 * What the frameworks call. The callbacks receive the errors of the store. If a callback throws after a success, it is called again
 * with that exception. If it throws when it is given an error, that becomes a process warning. A callback must not be `async`, because
 * express-session drops the promises of some.
 */
export interface SessionStore {
  /** Gives the session, or null if there is none. */
  get<Session>(id: string, done: (error: unknown, session?: Session | null) => void): void
  /**
   * Saves a session as JSON, unless it has been destroyed. Of a framework's session, only the changed fields are applied, as
   * {@link sessionStore} describes, and without any it is only renewed. Any other object replaces the whole session.
   */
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

interface FastifyRequest {
  readonly log?: { error(fields: object, message: string): void }
}

const rules = new OptionRules<SessionStoreOptions>(
  { base: 'function', prefix: 'string', ttlMs: 'number', renewLazily: 'boolean', consistency: 'string' },
  { strict: true },
)

/**
 * Returns a store for express-session or `@fastify/session`. The default prefix is `sessions/`. Throws `InvalidArgument`.
 *
 * The calls on one session take effect in their order, awaited or not, among all session stores of one node or client. A node or client
 * that closes waits up to a second for them.
 *
 * A response waits until its changes of the session are stored. If that fails, the client gets a 500. With Express that response is
 * empty, and the error still reaches your error handler. What a handler changes after its headers is stored at the end of the response,
 * and a failure then closes the connection. That also holds for `unset: 'destroy'` if the body is streamed, or compressed by a later
 * middleware. If you call `save`, `destroy` or `regenerate` yourself, check their errors.
 *
 * A request writes only the top-level fields that it has added, changed or deleted. If another request has meanwhile replaced the value
 * of a field that this one left alone, other than `cookie`, only the deletions apply. To set a field to `null` or `{}` counts as one. The
 * same holds if this request replaces a field with a name such as `user`, `accountId` or `passport`, and another has added a field. The
 * response is then sent as it is, and `Conflict` goes to the callback of Express's `save`, or else to its error handler. With Fastify it
 * goes to the request's log.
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
  const level = readLevel(options.consistency ?? 'linearizable')
  const records = new SessionRecords(space, ttlMs, Boolean(options.base ?? options.renewLazily), level)
  const express = new ExpressSessions(records)
  const saved = (save: Promise<void>, session: object): Promise<void> =>
    express.hold(logConflict(save, session), session)
  const methods: SessionStore = {
    get: (id, done) => callBack(records.get(id), options.base || !done ? done : withOrigin(records, done)),
    set: (id, session, done) => callBack(saved(records.set(id, session), session), done),
    compareAndSet: (id, generation, session, done) =>
      callBack(saved(records.replace(id, generation, session), session), done),
    touch: (id, session, done) => callBack(records.touch(id, session), done),
    destroy: (id, done) => callBack(express.hold(records.destroy(id)), done),
    all: (done) => callBack(records.all(), done),
    ids: (done) => callBack(records.ids(), done),
    length: (done) => callBack(records.count(), done),
    clear: (done) => callBack(records.clear(), done),
  }
  if (options.base && !('createSession' in Object(options.base.prototype))) refuseBase()
  // The first thing that express-session calls is `on`.
  const instance = options.base ? express.storeOf(options.base as unknown as StoreClass) : { on: refuseBase }
  return Object.assign(instance as Base, methods as SessionPromises & SessionStore)
}

/**
 * Fastify answers any error of a save with a 500, so a conflict goes to the request's log instead. A session keeps its request under a
 * symbol that it does not export.
 */
function logConflict(save: Promise<void>, session: object): Promise<void> {
  return save.catch((error: unknown) => {
    if (!isNitroError(error, 'Conflict')) throw error
    const symbol = Object.getOwnPropertySymbols(session).find(({ description }) => description === 'request')
    const log = symbol && (Reflect.get(session, symbol) as FastifyRequest).log
    if (!log) throw error
    log.error({ err: error }, error.message)
  })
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
