/**
 * One replica of an application that keeps itself busy: `replica.mjs DIRECTORY OWN_ADDRESS ADDRESS,... LIFE USERS [REPORTS]`. It is written against
 * the previous release, takes the upgrade steps for this build, and has no option for upgrades, but for the variable FLAGS_UP_TO
 * with which the previous release founds a cluster without its own flags.
 * The first life of each replica logs its share of the users in.
 * At SIGHUP it checks every login. At SIGUSR2 it ends its requests. At SIGTERM it also closes, and prints a {@link LifeReport}.
 * Given the reports of the earlier lives, it makes no requests of its own, and checks that all their results are there.
 */
import { deepStrictEqual, ok } from 'node:assert'
import { randomInt } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { openNode, put } from 'nitrostate'
import { createApp } from 'nitrostate/service'
import { keyvStore, rateLimitStore, sessionStore } from 'nitrostate/stores'

export interface LifeReport {
  readonly life: string
  /** How many requests of each kind have succeeded. They are numbered from 0. */
  readonly done: Readonly<Record<string, number>>
  readonly failures: readonly string[]
  readonly status: { incarnation: string; active: readonly string[]; rollbackUntilMs?: number }
}

const [dataDir, listen, discover, life, userCount, reports] = process.argv.slice(2)
const hourMs = 3_600_000
// A busy machine must not fail a request, so only the time limit differs from the defaults.
const timeoutMs = 60_000
const say = (line: string): void => void process.stderr.write(`${line}\n`)
const log = (fields: object, message: string): void => say(`${message} ${JSON.stringify(fields)}`)
const logger = { debug() {}, info: log, warn: log, error: log }

const stopped = new Promise((resolve) => process.once('SIGTERM', resolve))
const joinSecret = '0123456789abcdef'.repeat(4)
const flagsUpTo = Number(process.env['FLAGS_UP_TO']) || undefined
const node = await openNode({ dataDir, listen, discover, joinSecret, timeoutMs, logger, flagsUpTo })
await node.ready()
const { store, sync } = node
const app = createApp({ name: 'shop', cluster: node, timeoutMs })
const mails = app.queue<string>('mails')
const events = app.stream<string>('events')
const cache = keyvStore(store, { maxBytes: 64_000_000, timeoutMs })
const lasting = keyvStore(store, { prefix: 'lasting/' })
const limiter = rateLimitStore(store)
limiter.init({ windowMs: hourMs })
const sessions = sessionStore(store, { ttlMs: hourMs })
const getSession = promisify(sessions.get.bind(sessions))
const setSession = promisify(sessions.set.bind(sessions))
const touchSession = promisify(sessions.touch.bind(sessions))
const destroySession = promisify(sessions.destroy.bind(sessions))
const countOf = async (key: string): Promise<number> => Number((await store.get(key))?.text() ?? 0)
/** A priority would switch the flag on, which is left to the update. */
const hasPriorities = (): boolean => node.status().active.includes('flag 26')

const replicaCount = discover.split(',').length
const isFirstLife = Number(life) < replicaCount
const users = Array.from({ length: Number(userCount) }, (_, at) => `user-${at}`)
/** In a first life, the other replicas may not have logged their users in yet. */
const visitors = isFirstLife ? users.filter((_, at) => at % replicaCount === Number(life)) : users
const cookieFor = (leftMs: number) => ({ originalMaxAge: 2 * hourMs, expires: new Date(Date.now() + leftMs) })

/** Half of the cookie's time has passed, so the next visit has to renew the session. */
const logIn = (user: string) => setSession(user, { cookie: cookieFor(hourMs), user, profile: 'x'.repeat(128) })

async function sessionOf(user: string): Promise<object> {
  const session = await getSession(user)
  ok(session?.user === user, `${user} is logged out`)
  return session
}

async function visit(id: string): Promise<void> {
  const user = visitors[randomInt(visitors.length)]
  const session = Object.assign(await sessionOf(user), { cookie: cookieFor(2 * hourMs) })
  await (randomInt(2) === 0 ? touchSession(user, session) : setSession(user, Object.assign(session, { cart: id })))
}

async function forEachOf(names: readonly string[], work: (user: string) => Promise<unknown>): Promise<void> {
  const left = names.values()
  const lane = async (): Promise<void> => {
    for (const user of left) await work(user)
  }
  await Promise.all(Array.from({ length: 500 }, lane))
}

interface Kind {
  request(id: string): Promise<void>
  /** Throws unless the result of a request that has succeeded is there. */
  check?(id: string): Promise<void>
}

/** All replicas write the entries named `shared`, so each release reads and replaces what the other has stored. */
const kinds: Readonly<Record<string, Kind>> = {
  sessions: {
    async request(id) {
      for (const name of [id, `${id} ended`, 'shared']) await setSession(name, { cookie: {}, user: id })
      await destroySession(`${id} ended`)
      ok(await getSession('shared'))
    },
    async check(id) {
      deepStrictEqual([await getSession(id), await getSession(`${id} ended`)], [{ cookie: {}, user: id }, null])
    },
  },
  visits: {
    async request(id) {
      await Promise.all(Array.from({ length: Math.ceil(users.length / 5_000) }, () => visit(id)))
    },
  },
  caches: {
    async request(id) {
      for (const name of [id, 'shared']) await cache.set(name, id, hourMs)
      await cache.set(`${id} brief`, id, 1_000)
      ok(await cache.get('shared'))
      await limiter.increment('shared')
    },
    check: async (id) => deepStrictEqual(await cache.get(id), id),
  },
  'lasting entries': {
    async request(id) {
      for (const name of [id, 'shared']) await lasting.set(name, id)
      ok(await lasting.get('shared'))
    },
    check: async (id) => deepStrictEqual(await lasting.get(id), id),
  },
  'expiring keys': {
    async request(id) {
      await store.put(`kept/${id}`, id, { ttlMs: hourMs })
      await store.put(`brief/${id}`, id, { ttlMs: 1_000 })
      // The lease of a deleted key stays until its deadline.
      await store.put(`deleted/${id}`, id, { ttlMs: 5_000 })
      await store.delete(`deleted/${id}`)
    },
    check: async (id) => deepStrictEqual((await store.get(`kept/${id}`))?.text(), id),
  },
  jobs: {
    request: async (id) => void (await mails.add(id, hasPriorities() ? { priority: randomInt(3) } : {})),
    check: async (id) => deepStrictEqual((await store.get(`default/sent/${id}`))?.version, 1),
  },
  events: {
    request: async (id) => void (await events.append(id, { key: id })),
    check: async (id) => deepStrictEqual((await store.get(`default/booked/${id}`))?.version, 1),
  },
  locks: {
    request: () =>
      sync.withLock('tickets', async (lock) => {
        const next = put('tickets', String((await countOf('tickets')) + 1))
        ok((await store.txn().if(lock.guard()).then(next).commit()).succeeded, 'the lock was lost')
      }),
  },
}

const done = Object.fromEntries(Object.keys(kinds).map((name) => [name, 0]))
const failures: string[] = []
let isStopping = false

async function keepBusy(name: string): Promise<void> {
  try {
    for (; !isStopping; await sleep(20)) {
      await kinds[name].request(`${life}-${done[name]}`)
      done[name]++
      if (done[name] === 5 && Object.values(done).every((count) => count >= 5)) say('is at work.')
    }
  } catch (error) {
    failures.push(`${name} in life ${life}: ${(error as Error).stack}`)
    say(`has failed. ${failures.at(-1)}`)
  }
}

async function checkAll(earlier: readonly LifeReport[]): Promise<void> {
  while (await mails.status().then(({ waiting, running, delayed }) => waiting + running + delayed > 0)) await sleep(100)
  while ((await events.status()).groups[0].lag > 0) await sleep(100)
  for (const report of earlier) {
    for (const [name, { check }] of Object.entries(kinds))
      await Promise.all(Array.from({ length: report.done[name] }, async (_, at) => check?.(`${report.life}-${at}`)))
  }
  const total = (name: string): number => earlier.reduce((sum, report) => sum + report.done[name], 0)
  deepStrictEqual(
    [await countOf('tickets'), (await limiter.get('shared'))?.totalHits],
    [total('locks'), total('caches')],
  )
  await forEachOf(users, sessionOf)
  while ((await store.range({ prefix: 'brief/', countOnly: true })).count > 0) await sleep(100)
  say('has found everything.')
}

const worker = mails.work(
  async ({ data }, context) => {
    await context
      .txn()
      .then(put(`default/sent/${data}`, ''))
      .commit()
  },
  { concurrency: 8 },
)
const consumer = events.consume(
  'booking',
  async ({ value }, context) => {
    await context
      .txn()
      .then(put(`default/booked/${value}`, ''))
      .commit()
  },
  { from: 'earliest' },
)
process.once('SIGHUP', () => void forEachOf(users, sessionOf).then(() => say('has found every login.')))
if (isFirstLife) await forEachOf(visitors, logIn)
const work = reports === undefined ? Promise.all(Object.keys(kinds).map(keepBusy)) : checkAll(JSON.parse(reports))
await Promise.race([stopped, new Promise((resolve) => process.once('SIGUSR2', resolve))])
const { incarnation, active, rollbackUntilMs } = node.status()
isStopping = true
await work
await Promise.all([worker.close(), consumer.close()])
await app.close()
say('is idle.')
await stopped
await node.close()
process.stdout.write(JSON.stringify({ life, done, failures, status: { incarnation, active, rollbackUntilMs } }))
