import { type as ark } from 'arktype'
import * as v from 'valibot'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { defaults } from '../../../src/platform/service/config/defaults.ts'
import { env } from '../../../src/platform/service/config/env.ts'
import { file } from '../../../src/platform/service/config/file.ts'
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

test.each([
  [true, 'FALSE', false],
  [false, '1', true],
  [1, '0', 0],
  [1n, '9007199254740993', 9007199254740993n],
  [['a'], '["b"]', ['b']],
  [{ a: 1 }, '{"b":2}', { b: 2 }],
  ['a', 'false', 'false'],
  [undefined, '007', '007'],
])('without a schema, a default of %o makes %j the value %o', async (example, text, expected) => {
  expect(await read({ SHOP_DB_X: text }, undefined, { db: { x: example } })).toEqual({
    value: { db: { x: expected } },
    log: [],
  })
})

test.each([
  [false, 'hunter2', 'expected a boolean like its default'],
  [1, 'hunter2', 'expected a number like its default'],
  [1, '9007199254740993', 'expected a number like its default'],
  [[], 'hunter2,b', 'expected a JSON list like its default'],
  [undefined, 'false', 'a string would count as true'],
  [null, 'off', 'a string would count as true'],
])('without a schema, a default of %o refuses %j', async (x, text, problem) => {
  const { message } = await read({ SHOP_X: text }, undefined, { x }).catch((error) => error)
  expect(message).toMatch(new RegExp(`x: ${problem}.*variable SHOP_X`))
  expect(message).not.toContain(text)
})

test('no schema makes a variable that means false truthy, unless it asks for that', async () => {
  const schema = z.looseObject({
    coerced: z.coerce.boolean(),
    either: z.union([z.string(), z.boolean()]),
    isOff: z.string().transform((text) => text === 'off'),
  })
  const environment = { SHOP_COERCED: 'false', SHOP_EITHER: 'no', SHOP_IS_OFF: 'off', SHOP_OTHER: '0' }
  const { value } = await read(environment, schema, { either: true, other: true })
  expect(value).toEqual({ coerced: false, either: false, isOff: true, other: false })
})

test('the strings of a file follow their defaults where they can, and a bad change keeps the last value', async () => {
  const fixture = new ConfigFixture()
  fixture.write('a.json', '{ "skipAuth": "no", "workers": "auto" }')
  fixture.write('.env', 'PORT=90')
  fixture.environment['SHOP_PORT'] = 'tcp://10.0.0.7:80'
  const sources = [defaults({ skipAuth: true, workers: 4, port: 80 }), file('a.json'), file('.env'), env('SHOP_')]
  const config = await fixture.follow({ sources })
  for (const text of ['PORT=ninety', 'A=1\nA_B=2']) {
    fixture.write('.env', text)
    await fixture.time.pass(2_000)
  }
  expect(config.value).toEqual({ skipAuth: false, workers: 'auto', port: 90 })
  expect(fixture.log).toEqual([
    expect.stringContaining('port: expected a number'),
    expect.stringContaining('a: longer names'),
  ])
})

test('the standard variables of shells set no field, but those with a prefix do', async () => {
  const below = { path: 'a', home: 'b', hostname: 'c', port: 1 }
  const environment = { Path: '/bin', HOME: '/root', HOSTNAME: 'pod-7', PORT: '2', SHOP_PATH: '/shop' }
  expect((await read(environment, undefined, below, '')).value).toEqual({ ...below, port: 2 })
  expect((await read(environment, undefined, below)).value).toEqual({ ...below, path: '/shop' })
})

test('the error about a missing field with the name of a standard variable says to use a prefix', async () => {
  const schema = z.object({ user: z.string(), port: z.number() })
  const advice = /user: [^(]+\(env\(\) ignores the shell's USER; use a prefix, as in env\('SHOP_'\)\); port: [^(]+$/
  await expect(read({ USER: 'ada' }, schema, {}, '')).rejects.toThrow(advice)
  await expect(read({ USER: 'ada' }, schema)).rejects.toThrow(/user: [^(]+$/)
})

test('a longer name never replaces a field that a variable sets', async () => {
  const environment = { SHOP_URL: 'a', SHOP_URL_REPLICA: 'b' }
  expect((await read(environment, z.object({ url: z.string().nullable() }))).value).toEqual({ url: 'a' })
  expect(await read(environment, undefined, { url: '' })).toEqual({ value: { url: 'a', urlReplica: 'b' }, log: [] })
  await expect(read(environment)).rejects.toThrow(/url: longer names make it an object.*variable SHOP_URL/)
  expect((await read(environment, z.object({ port: z.number().default(1) }))).value).toEqual({ port: 1 })
})

test('the variables that Kubernetes sets for a service count only where a schema accepts them', async () => {
  const link = 'tcp://10.0.0.7:80'
  const pod = {
    SHOP_PORT: link,
    SHOP_PORT_80_TCP: link,
    SHOP_PORT_80_TCP_ADDR: '10.0.0.7',
    SHOP_SERVICE_HOST: '10.0.0.7',
    SHOP_SERVICE_PORT: '80',
    SHOP_SERVICE_PORT_HTTP: '80',
  }
  const valueOf = async (...rest) => (await read(pod, ...rest)).value
  expect(await valueOf(z.strictObject({ port: z.coerce.number().default(1) }))).toEqual({ port: 1 })
  expect(await valueOf(v.object({ port: v.number() }), { port: 2 })).toEqual({ port: 2 })
  expect(await valueOf(undefined, { port: 3 })).toMatchObject({ port: 3 })
  expect(await valueOf(z.object({ port: z.string() }))).toEqual({ port: link })
  expect(await valueOf(z.object({ shop: z.object({ port: z.number() }).optional() }), {}, '')).toEqual({})
})
