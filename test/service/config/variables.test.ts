import { type as ark } from 'arktype'
import * as v from 'valibot'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { defaults } from '../../../src/platform/service/config/defaults.ts'
import { env } from '../../../src/platform/service/config/env.ts'
import { ConfigFixture } from './fixture.ts'

async function read(environment, schema, below = {}, prefix = 'SHOP_') {
  const fixture = new ConfigFixture()
  Object.assign(fixture.environment, environment)
  const { value } = await fixture.follow({ schema, sources: [defaults(below), env(prefix)] })
  return { value, log: fixture.log }
}

test.each([
  ...['1', 'True', 'YES', 'on '].map((text) => [text, true]),
  ...['0', 'FALSE', 'no', 'Off'].map((text) => [text, false]),
])('%j is %s where a schema wants a boolean', async (text, beta) => {
  const schemas = [
    z.object({ beta: z.boolean(), n: z.number(), word: z.string() }),
    v.object({ beta: v.boolean(), n: v.number(), word: v.string() }),
    ark({ beta: 'boolean', n: 'number', word: 'string' }),
  ]
  for (const schema of schemas) {
    const found = await read({ SHOP_BETA: text, SHOP_N: '1', SHOP_WORD: text }, schema, { beta: !beta })
    expect(found).toEqual({ value: { beta, n: 1, word: text }, log: [] })
  }
})

test('a text that a program would misread stays as it is, with a warning', async () => {
  const environment = { SHOP_BETA: 'false', SHOP_DB_SIZE: '5', SHOP_NAME: 'b' }
  expect(await read(environment, undefined, { beta: true, db: { size: 1 }, name: 'a' })).toEqual({
    value: { beta: 'false', db: { size: '5' }, name: 'b' },
    log: [
      expect.stringContaining('beta (variable SHOP_BETA) is a text in place of a boolean'),
      expect.stringContaining('db.size (variable SHOP_DB_SIZE) is a text in place of a number'),
    ],
  })
  const { log } = await read(environment, z.object({ beta: z.coerce.boolean() }))
  expect(log).toEqual([expect.stringContaining('the schema makes beta (variable SHOP_BETA) true')])
})

test('a longer name does not replace a known field, and replaces an unknown one only with a warning', async () => {
  const environment = { SHOP_URL: 'a', SHOP_URL_REPLICA: 'b' }
  expect((await read(environment, z.object({ url: z.string().nullable() }))).value).toEqual({ url: 'a' })
  expect(await read(environment, undefined, { url: '' })).toEqual({ value: { url: 'a', urlReplica: 'b' }, log: [] })
  expect(await read(environment)).toEqual({
    value: { url: { replica: 'b' } },
    log: [expect.stringContaining('longer names make url an object')],
  })
})

test('the variables that Kubernetes sets for a service count only where a schema accepts them', async () => {
  const link = 'tcp://10.0.0.7:80'
  const pod = {
    SHOP_PORT: link,
    SHOP_PORT_80_TCP: link,
    SHOP_PORT_80_TCP_ADDR: '10.0.0.7',
    SHOP_SERVICE_HOST: '10.0.0.7',
    SHOP_SERVICE_PORT_HTTP: '80',
  }
  const valueOf = async (...rest) => (await read(pod, ...rest)).value
  expect(await valueOf(z.strictObject({ port: z.coerce.number().default(1) }))).toEqual({ port: 1 })
  expect(await valueOf(v.object({ port: v.number() }), { port: 2 })).toEqual({ port: 2 })
  expect(await valueOf(z.object({ port: z.string() }))).toEqual({ port: link })
  expect(await valueOf(z.object({ shop: z.object({ port: z.number() }).optional() }), {}, '')).toEqual({})
})
