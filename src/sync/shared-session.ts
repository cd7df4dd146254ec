/**
 * The pool of sessions that the lock acquisitions of a node or client share. There is one session per time to live,
 * opened on first use and closed after an idle period.
 *
 * Sharing is safe because each acquisition has its own id, so two acquisitions on one session never become one grant.
 */
import { NitroError } from '../../base/index.ts'
import type { Timer } from '../../base/index.ts'
import type { Session } from '../api/index.ts'
import { checkMs } from './names.ts'
import { timeToLiveMs } from './options.ts'
import type { SyncPorts } from './ports.ts'
import { Registrations } from './registrations.ts'

/** Called once, when the session ends. */
type OnLost = (reason: unknown) => void

/** A session and its users, which hold or wait by its lease. One listener on the session's signal serves all users. */
export class SharedSession {
  readonly session: Session
  /** How often the session was used. */
  uses = 0
  private readonly users = new Registrations<OnLost>()
  private readonly idle: () => void

  constructor(session: Session, idle: () => void) {
    this.session = session
    this.idle = idle
    session.signal.addEventListener('abort', () => {
      const users = this.users.values()
      this.users.clear()
      for (const lost of users) lost(session.signal.reason)
    })
  }

  get isAlive(): boolean {
    const { state } = this.session
    return state === 'held' || state === 'uncertain'
  }

  get isIdle(): boolean {
    return this.users.isEmpty
  }

  /** Calls `lost` if the session ends before the returned function is called. */
  use(lost: OnLost): () => void {
    const remove = this.users.add(lost)
    this.uses++
    return () => {
      if (remove() && this.users.isEmpty) this.idle()
    }
  }
}

/** The sessions of one node or client that are shared by default. */
export class SessionPool {
  private readonly ports: SyncPorts
  private readonly opened = new Map<number, Promise<SharedSession>>()
  private readonly given = new WeakMap<Session, SharedSession>()
  private readonly idle = new Map<SharedSession, Timer>()
  closed = false

  constructor(ports: SyncPorts) {
    this.ports = ports
  }

  /**
   * Returns the shared session for a time to live, or wraps the given one. Throws the errors of opening a session, and
   * `LockLost` if the given session has ended.
   */
  async get(wantedMs: number | undefined, given: Session | undefined): Promise<SharedSession> {
    this.throwIfClosed()
    if (given !== undefined) return this.wrap(given)
    const ttlMs = checkMs(wantedMs, 'ttlMs', 1) ?? timeToLiveMs
    for (;;) {
      const opening = this.opened.get(ttlMs) ?? this.open(ttlMs)
      const shared = await opening
      if (shared.isAlive) return shared
      this.forget(ttlMs, opening)
    }
  }

  /** Removes a session whose lease is gone, even if the session has not noticed it. The next acquisition gets another session. */
  async drop(shared: SharedSession): Promise<void> {
    for (const [ttlMs, opening] of this.opened) {
      if ((await opening.catch(() => undefined)) === shared) this.forget(ttlMs, opening)
    }
  }

  throwIfClosed(): void {
    if (this.closed) throw new NitroError('Closed', 'the node or client was closed')
  }

  /** Opens no more sessions. */
  close(): void {
    this.closed = true
    for (const timer of this.idle.values()) timer.cancel()
    this.idle.clear()
  }

  private wrap(session: Session): SharedSession {
    const shared = this.given.get(session) ?? new SharedSession(session, () => undefined)
    this.given.set(session, shared)
    if (shared.isAlive) return shared
    throw new NitroError('LockLost', 'the session is over', { cause: session.signal.reason })
  }

  private open(ttlMs: number): Promise<SharedSession> {
    const opening = this.ports.session({ ttlMs }).then((session) => {
      const closeLater = (): void => this.closeWhenUnused(shared, ttlMs, () => this.forget(ttlMs, opening))
      const shared = new SharedSession(session, closeLater)
      closeLater()
      return shared
    })
    this.opened.set(ttlMs, opening)
    opening.catch(() => this.forget(ttlMs, opening))
    return opening
  }

  private forget(ttlMs: number, opening: Promise<SharedSession>): void {
    if (this.opened.get(ttlMs) === opening) this.opened.delete(ttlMs)
  }

  /** Closes a session that is unused for long. Each session has a single timer, because locks come and go more often than it fires. */
  private closeWhenUnused(shared: SharedSession, ttlMs: number, closing: () => void): void {
    if (this.closed || this.idle.has(shared)) return
    const { uses } = shared
    const check = (): void => {
      this.idle.delete(shared)
      if (!shared.isIdle || !shared.isAlive) return
      if (shared.uses !== uses) return this.closeWhenUnused(shared, ttlMs, closing)
      closing()
      void shared.session[Symbol.asyncDispose]()
    }
    this.idle.set(shared, this.ports.scheduler.after(Math.min(ttlMs, 60_000), check))
  }
}
