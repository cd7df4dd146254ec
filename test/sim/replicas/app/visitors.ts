/** Visitors with sliding sessions. Their requests call the session store as express-session and `@fastify/session` do. */
import { promisify } from 'node:util'
import { holderBound } from '../../../../src/store/index.ts'
import type { SeededRandom } from '../../../../src/testing/runtime/random.ts'
import { skew, tickMs } from '../settings.ts'
import type { Application } from './application.ts'
import { checkSession } from './checks.ts'
import { ExpiringValue } from './expiring-value.ts'
import type { Read, Write } from './expiring-value.ts'

interface Session {
  readonly cookie: object
  basket: number
}

/** One login, until its session has ended. */
export class Login {
  readonly id: string
  /** Whether the visitor has logged out, or has found the session gone. */
  isOver = false
  private readonly history = new ExpiringValue()
  private readonly ttlMs: number
  private baskets = 0

  constructor(id: string, random: SeededRandom) {
    this.id = id
    this.ttlMs = random.pick([6_000, 11_000, 45_000])
  }

  async logIn(app: Application): Promise<void> {
    const session: Session = { cookie: { originalMaxAge: null, expires: null }, basket: 0 }
    await this.renew(app, app.call().startMs, 0, () => promisify(app.sessions(this.ttlMs).set)(this.id, session))
  }

  /** A request that takes this long, and then renews the session or changes it. */
  async visit(app: Application, takesMs: number): Promise<void> {
    const { random, world } = app
    const read = app.read()
    const session = await this.load(app, read)
    if (session === undefined) return
    await app.sleep(takesMs)
    const changes = random.chance(this.isOver ? 0.7 : 0.25)
    if (changes) session.basket = ++this.baskets
    const write = await (changes
      ? this.renew(app, read.startMs, session.basket, () => this.save(app, session))
      : this.renew(app, read.startMs, 'renewed', () => promisify(app.sessions(this.ttlMs).touch)(this.id, session)))
    // The write has certainly taken effect only if the session had to be there until now without it.
    const others = this.history.writes.filter((one) => one !== write)
    write.mayBeSkipped = this.history.judgeMiss(read, others) !== 'wrong'
    if (others.some(({ value }) => value === 'removed')) world.reached('sessions: a request outlasts a logout')
    else if (app.clock.wallMs() > (others[0]?.expiresAtMs ?? 0))
      world.reached('sessions: one outlives its first deadline')
  }

  /** A request that only reads, such as one with a stolen cookie. */
  async look(app: Application): Promise<void> {
    await this.load(app, app.read())
  }

  async logOut(app: Application): Promise<void> {
    this.isOver = true
    const never = { keptUntilMs: -Infinity, expiresAtMs: -Infinity }
    const write = this.history.add({ ...app.call(), ...never, clock: app.clock, value: 'removed' })
    await app.answer(write, promisify(app.sessions(this.ttlMs).destroy)(this.id))
  }

  private async load(app: Application, read: Read): Promise<Session | undefined> {
    const session = (await app.answer(read, promisify(app.sessions(this.ttlMs).get<Session>)(this.id))) ?? undefined
    checkSession(app.world, this.id, this.history, read, session?.basket)
    if (session === undefined) this.isOver = true
    return session
  }

  /** Records a write that renews the session, and waits for its answer. */
  private async renew(
    app: Application,
    startMs: number,
    value: Write['value'],
    send: () => Promise<void>,
  ): Promise<Write> {
    const { ttlMs } = this
    const { clock } = app
    // The store may skip a renewal that adds less than a tenth.
    const keptUntilMs = clock.wallMs() + holderBound(skew, tickMs)(ttlMs) - (value === 'renewed' ? ttlMs / 10 : 0)
    const write = this.history.add({ ...app.call(), startMs, clock, value, keptUntilMs, expiresAtMs: Infinity })
    await app.answer(write, send())
    write.expiresAtMs = clock.wallMs() + ttlMs
    return write
  }

  /** Express saves the object that the store gave it. Fastify saves a copy, which newer versions pass to `compareAndSet`. */
  private async save(app: Application, session: Session): Promise<void> {
    const { id } = this
    const sessions = app.sessions(this.ttlMs)
    const way = app.random.pick(['same', 'same', 'copy', 'compared'] as const)
    if (way !== 'compared') return promisify(sessions.set)(id, way === 'same' ? session : { ...session })
    await promisify(sessions.compareAndSet)(id, id, { ...session }).catch((error: unknown) => {
      if ((error as { code?: unknown }).code !== 'ENOENT') throw error
    })
  }
}
