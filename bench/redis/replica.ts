/** One of the three processes of the comparison with Redis. It calls the stores as their middleware does, but without HTTP. */
import type { Request as HttpRequest } from 'express'
import type { Options } from 'express-rate-limit'
import session from 'express-session'
import type { SessionData } from 'express-session'
import type { Load, Open, Reply, Request, Run, System } from './messages.ts'
import { openOurs, openRedis } from './stores.ts'
import type { Stores } from './stores.ts'

type Requests = Readonly<Record<Load, (user: string) => Promise<unknown>>>

const users = Array.from({ length: 1_000 }, (_, at) => `user-${process.pid}-${at}`)
const profile = 'x'.repeat(128)
let opened: Readonly<Record<System, Requests>> | undefined
let turn = 0

process.on('message', (request: Request) => {
  void (request.kind === 'open' ? open(request) : run(request)).then((reply) => process.send?.(reply))
})
process.once('disconnect', () => process.exit())

async function open({ node, syncedPort, unsyncedPort }: Open): Promise<Reply> {
  opened = {
    NitroState: await prepare(await openOurs(node)),
    'Redis, each write synced': await prepare(await openRedis(syncedPort)),
    'Redis, synced once a second': await prepare(await openRedis(unsyncedPort)),
  }
  return { kind: 'open' }
}

async function prepare({ sessions, counters, lock }: Stores): Promise<Requests> {
  const set = (user: string, data: SessionData) => called((done) => sessions.set(user, data, done))
  const touch = (user: string, data: SessionData) => called((done) => sessions.touch(user, data, done))
  const load = async (user: string): Promise<SessionData> => {
    const found = await called<SessionData | null>((done) => sessions.get(user, done))
    if (!found) throw new Error(`the session of ${user} is lost`)
    const live = sessions.createSession({ sessionID: user } as HttpRequest, found)
    live.touch()
    return live
  }
  await counters.init?.({ windowMs: 60_000 } as Options)
  const first = { profile, cookie: Object.assign(new session.Cookie(), { maxAge: 1_800_000 }) }
  await Promise.all(users.map((user) => set(user, first)))
  return {
    'session-read': async (user) => touch(user, await load(user)),
    'session-write': async (user) => set(user, Object.assign(await load(user), { turn })),
    counter: async (user) => counters.increment(user),
    lock: async (user) => (await lock(user)).unlock(),
  }
}

/** `promisify` would slow connect-redis down by a warning for each call, since its methods also return promises. */
function called<T>(call: (done: (error?: Error, result?: T) => void) => void): Promise<T | undefined> {
  return new Promise((resolve, reject) => call((error, result) => (error ? reject(error) : resolve(result))))
}

async function run({ system, load, lanes, forMs }: Run): Promise<Reply> {
  if (opened === undefined) throw new Error('the replica is not open')
  const request = opened[system][load]
  const [firstTurn, endMs] = [turn, performance.now() + forMs]
  const runLane = async (): Promise<void> => {
    while (performance.now() < endMs) await request(users[turn++ % users.length] as string)
  }
  await Promise.all(Array.from({ length: lanes }, runLane))
  return { kind: 'done', requests: turn - firstTurn }
}
