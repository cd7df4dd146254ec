/** One of the three processes of the comparison with Redis. It calls the stores as their middleware does, but without HTTP. */
import { promisify } from 'node:util'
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
  const get = promisify(sessions.get.bind(sessions))
  const set = promisify(sessions.set.bind(sessions))
  const touch = promisify(sessions.touch.bind(sessions))
  const extended = (content: object): SessionData => ({
    ...content,
    cookie: Object.assign(new session.Cookie(), { maxAge: 1_800_000 }),
  })
  const load = async (user: string): Promise<SessionData> => {
    const found = await get(user)
    if (!found) throw new Error(`the session of ${user} is lost`)
    return found
  }
  await counters.init?.({ windowMs: 60_000 } as Options)
  await Promise.all(users.map((user) => set(user, extended({ profile }))))
  return {
    'session-read': async (user) => touch(user, extended(await load(user))),
    'session-write': async (user) => set(user, extended({ ...(await load(user)), turn })),
    counter: async (user) => counters.increment(user),
    lock: async (user) => (await lock(user)).unlock(),
  }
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
