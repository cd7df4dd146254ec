/** The loads of the adapter benchmark. Each runs unchanged on every app, and returns its operations per second. */
import { randomBytes, randomInt } from 'node:crypto'
import type { App } from '../../src/platform/service/index.ts'

export interface Sizes {
  readonly forMs: number
  /** How many records the table has. */
  readonly records: number
  /** How many events a group consumes. */
  readonly events: number
}

export interface Load {
  readonly name: string
  run(app: App, sizes: Sizes): Promise<number>
}

interface User {
  readonly email: string
  readonly score: number
  readonly note: Uint8Array
}

const hundredBytes = new Uint8Array(randomBytes(100))
const foundRecords = 10

const usersOf = (app: App) => app.records<User>('users', { indexes: ['email', 'score'] })

/** Changes one of the two indexed fields, except by chance. */
function putUser(app: App, number: number, { records }: Sizes): Promise<unknown> {
  const user = { email: `u${number}@example.org`, score: randomInt(records), note: hundredBytes }
  return usersOf(app).put(`u${number}`, user)
}

async function findUsers(app: App, { records }: Sizes): Promise<void> {
  const query = { range: { score: { gte: randomInt(Math.ceil(records / 2)) } }, limit: foundRecords }
  let count = 0
  for await (const _ of usersOf(app).find(query)) count++
  if (count !== foundRecords) throw new Error(`a query found only ${count} records: raise --records`)
}

export async function fillTable(app: App, sizes: Sizes): Promise<void> {
  await repeat(sizes.records, (number) => putUser(app, number, sizes))
}

export const recordLoads: readonly Load[] = [
  ...timed('put', [1, 100], (app, sizes) => putUser(app, randomInt(sizes.records), sizes)),
  ...timed('get', [1, 100], (app, { records }) => usersOf(app).get(`u${randomInt(records)}`)),
  ...timed(`find ${foundRecords} in a range`, [100], findUsers),
]

export const streamLoads: readonly Load[] = [
  ...timed('append', [1, 100], (app, _, lane) => app.stream('appended').append(hundredBytes, { key: `k${lane}` })),
  { name: 'consume', run: consume },
]

/** Each lane begins its next operation when the last one has ended. */
function timed(
  name: string,
  inFlight: readonly number[],
  operation: (app: App, sizes: Sizes, lane: number) => Promise<unknown>,
): Load[] {
  return inFlight.map((lanes) => ({
    name: `${name}, ${lanes} in flight`,
    async run(app, sizes) {
      const fromMs = performance.now()
      let count = 0
      await inLanes(lanes, async (lane) => {
        for (; performance.now() < fromMs + sizes.forMs; count++) await operation(app, sizes, lane)
      })
      return perSecond(count, fromMs)
    },
  }))
}

/** The time includes joining and leaving the group. */
async function consume(app: App, { events }: Sizes): Promise<number> {
  const stream = app.stream('consumed')
  const missing = events - (await stream.status()).last
  await repeat(missing, (number) => stream.append(hundredBytes, { key: `k${number}` }))
  const fromMs = performance.now()
  let left = events
  let done = (): void => undefined
  const handled = new Promise<void>((resolve) => (done = resolve))
  const consumer = stream.consume(`g${randomInt(2 ** 40)}`, () => --left === 0 && done(), { from: 'earliest' })
  await consumer.ready()
  await handled
  await consumer.close()
  return perSecond(events, fromMs)
}

function repeat(count: number, operation: (number: number) => Promise<unknown>): Promise<unknown> {
  let next = 0
  return inLanes(100, async () => {
    while (next < count) await operation(next++)
  })
}

function inLanes(lanes: number, work: (lane: number) => Promise<void>): Promise<unknown> {
  return Promise.all(Array.from({ length: lanes }, (_, lane) => work(lane)))
}

function perSecond(count: number, fromMs: number): number {
  return (1000 * count) / (performance.now() - fromMs)
}
