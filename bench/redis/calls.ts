/** Calls the stores as their middleware does, but without HTTP. */
import type { Request as HttpRequest } from 'express'
import type { Options } from 'express-rate-limit'
import session from 'express-session'
import type { SessionData } from 'express-session'
import type { Call, Run } from './messages.ts'
import type { Sessions, Stores } from './stores.ts'

/** Resolves with the number of requests that it has made. */
export type Caller = (run: Run) => Promise<number>

const users = Array.from({ length: 1_000 }, (_, at) => `user-${process.pid}-${at}`)
const profile = 'x'.repeat(128)
/** Cache reads at this interval keep a read lease. */
const readEveryMs = 50

export async function prepareCalls(stores: Stores): Promise<Caller> {
  const [sessions, counters] = [stores.sessions('express'), stores.expressLimiter({})]
  const set = (user: string, data: SessionData) => called((done) => sessions.set(user, data, done))
  const touch = (user: string, data: SessionData) => called((done) => sessions.touch(user, data, done))
  const load = (user: string) => loadSession(sessions, user)
  await counters.init?.({ windowMs: 60_000 } as Options)
  const first = newSession(profile)
  await Promise.all(users.map((user) => set(user, first)))
  let turn = 0
  const requests: Readonly<Record<Call, (user: string) => Promise<unknown>>> = {
    'session-read': async (user) => touch(user, await load(user)),
    'session-write': async (user) => set(user, Object.assign(await load(user), { turn })),
    counter: async (user) => counters.increment(user),
    lock: async (user) => (await stores.lock(`lock-${user}`)).unlock(),
    put: async (user) => stores.put(`put-${user}`, profile),
    'put-with-leases': async (user) => requests.put(user),
  }
  return async ({ call, lanes, forMs }) => {
    const [firstTurn, endMs] = [turn, performance.now() + forMs]
    const runLane = async (): Promise<void> => {
      while (performance.now() < endMs) await requests[call](users[turn++ % users.length] as string)
    }
    const reader =
      call === 'put-with-leases' ? setInterval(() => void stores.cache.get('part'), readEveryMs) : undefined
    await Promise.all(Array.from({ length: lanes }, runLane))
    clearInterval(reader)
    return turn - firstTurn
  }
}

export function newSession(text: string): SessionData {
  const data = { profile: text, cookie: Object.assign(new session.Cookie(), { maxAge: 1_800_000 }) }
  return data
}

export async function loadSession(sessions: Sessions, user: string): Promise<SessionData> {
  const found = await called<SessionData | null>((done) => sessions.get(user, done))
  if (!found) throw new Error(`the session of ${user} is lost`)
  const live = sessions.createSession({ sessionID: user } as HttpRequest, found)
  live.touch()
  return live
}

/** `promisify` would slow connect-redis down by a warning for each call, since its methods also return promises. */
export function called<T>(call: (done: (error?: Error, result?: T) => void) => void): Promise<T | undefined> {
  return new Promise((resolve, reject) => call((error, result) => (error ? reject(error) : resolve(result))))
}
