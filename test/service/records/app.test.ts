/** The records API of apps: on a node in memory, with authentication enabled, and with a failing database. */
import { expect, expectTypeOf, onTestFinished, test } from 'vitest'
import { z } from 'zod'
import { openNode } from '../../../src/node/index.ts'
import { createApp, postgresRecords } from '../../../src/platform/service/index.ts'
import type { App, AppOptions } from '../../../src/platform/service/index.ts'
import { ids } from '../../compliance/records/fixture.ts'
import { TrustWorld } from '../../node/trust/world.ts'

const options = { schema: z.object({ email: z.string(), age: z.number() }), indexes: ['email', 'age'] } as const
const ada = { email: 'ada@example.org', age: 36 }

function appOf(given?: AppOptions): App {
  const app = createApp(given)
  onTestFinished(() => app.close())
  return app
}

test('an app finishes its writes of records before it closes', async () => {
  await using cluster = await openNode()
  const app = appOf({ cluster })
  const users = app.records('users', options)
  await users.put('ada', ada)
  expectTypeOf((await users.get('ada'))?.value).toEqualTypeOf<typeof ada | undefined>()
  expect(await ids(users.find({ where: { email: ada.email }, order: 'age' }))).toEqual(['ada'])
  const late = users.put('bob', ada)
  await app.close()
  await expect(late).resolves.toHaveProperty('version')
  await expect(users.get('ada')).rejects.toMatchObject({ code: 'Closed' })
})

test('services share the records of their namespace, and nobody else has them', async () => {
  const world = new TrustWorld()
  onTestFinished(() => world.close())
  const node = await world.node()
  const as = async (service: string): Promise<App> =>
    appOf({ cluster: await world.client(node, await world.identity(node, { service })), namespace: 'shop' })
  await (await as('shop/signup')).records<typeof ada>('users').put('ada', ada, { ttlMs: 60_000 })
  const users = (await as('shop/billing')).records('users', options)
  const foreign = (await as('bank/billing')).records('users', options)
  expect(await ids(users.find({ order: 'age' }))).toEqual(['ada'])
  for (const refused of [() => foreign.get('ada'), () => foreign.put('eve', ada), () => ids(foreign.find())]) {
    await expect(refused()).rejects.toMatchObject({ code: 'PermissionDenied' })
  }
  expect(await users.delete('ada')).toBe(true)
})

test('a write whose answer from PostgreSQL is lost may have happened', async () => {
  const query = (text: string): Promise<{ rows: [] }> =>
    text.includes('INSERT') ? Promise.reject(new Error('Connection terminated')) : Promise.resolve({ rows: [] })
  const users = appOf({ records: postgresRecords({ query }) }).records('users', options)
  const lost = { code: 'Unavailable', executed: 'maybe', message: 'PostgreSQL: Connection terminated' }
  await expect(users.put('ada', ada)).rejects.toMatchObject(lost)
})

test('what is no pool, and a pool in place of its records, are refused', () => {
  expect(() => postgresRecords('postgres://db' as never)).toThrow('a Pool of the package pg')
  expect(() => postgresRecords('postgres://shop:hunter2@db' as never)).not.toThrow('hunter2')
  expect(() => createApp({ records: { query() {} } as never })).toThrow('made by postgresRecords')
})
