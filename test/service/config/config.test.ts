import { type as ark } from 'arktype'
import * as v from 'valibot'
import { describe, expect, expectTypeOf, test } from 'vitest'
import { z } from 'zod'
import type { NitroError } from '../../../base/index.ts'
import type { App, Config } from '../../../src/platform/service/index.ts'
import type { ConfigOptions } from '../../../src/platform/service/config/api.ts'
import { defaults } from '../../../src/platform/service/config/defaults.ts'
import { env } from '../../../src/platform/service/config/env.ts'
import { file } from '../../../src/platform/service/config/file.ts'
import type { ConfigSource, Layer } from '../../../src/platform/service/config/source.ts'
import type { Schema, SchemaResult } from '../../../src/platform/service/definition/contract.ts'
import { ConfigFixture } from './fixture.ts'

const Shop = z.object({
  port: z.number().default(80),
  db: z.object({ url: z.string(), poolSize: z.number().max(100).default(5) }),
})

describe('sources', () => {
  test('may be none, and then the defaults of the schema count', async () => {
    const schema = z.object({ port: z.number().default(80) })
    expect((await new ConfigFixture().follow({ schema, sources: [] })).value).toEqual({ port: 80 })
  })

  test('are merged field by field, and later ones count', async () => {
    const fixture = new ConfigFixture()
    fixture.environment['DB_URL'] = 'from the environment'
    fixture.write('shop.json', '{ "db": { "url": "from the file", "poolSize": 7 }, "tags": ["b"] }')
    const sources = [defaults({ port: 1, db: { url: 'none', tls: true }, tags: ['a', 'c'] }), file('shop.json'), env()]
    expect((await fixture.follow({ sources })).value).toEqual({
      port: 1,
      db: { url: 'from the environment', poolSize: 7, tls: true },
      tags: ['b'],
    })
  })

  test('cannot change what an object is', async () => {
    const fixture = new ConfigFixture()
    fixture.environment['SHOP___PROTO___ADMIN'] = 'yes'
    fixture.environment['SHOP_CONSTRUCTOR_NAME'] = 'x'
    const hidden: object = JSON.parse('{ "__proto__": { "admin": true } }')
    const { value } = await fixture.follow({ sources: [defaults(hidden), env('SHOP_')] })
    expect(value).toEqual({ proto: { admin: 'yes' }, constructor: { name: 'x' } })
    expect(({} as { admin?: unknown }).admin).toBeUndefined()
  })

  test.each<[string, () => unknown, string]>([
    ['a path that is none', () => file(undefined as unknown as string), 'file takes a path'],
    ['defaults that are none', () => defaults('a' as unknown as object), 'what defaults is given must be an object'],
    ['a prefix that is none', () => env(7 as unknown as string), 'env takes a prefix'],
  ])('%s is refused', (_what, make, message) => {
    expect(make).toThrow(
      expect.objectContaining({ code: 'InvalidArgument', message: expect.stringContaining(message) }),
    )
  })

  test.each<[string, unknown, string]>([
    ['a schema that is none', { schema: {} }, 'schema is no schema'],
    ['a schema in place of the options', z.object({}), 'config() takes its schema among its options'],
    ['an option that is none', { source: [] }, 'source: config() has no such option'],
    ['sources that are no list', { sources: env() }, 'sources must be a list'],
    ['a source that is none', { sources: ['config.json'] }, 'sources are made by'],
  ])('%s is refused', async (_what, options, message) => {
    await expect(new ConfigFixture().configs.follow(options as ConfigOptions<unknown>)).rejects.toThrow(message)
  })
})

describe('variables', () => {
  const valueOf = async (environment: Record<string, string>, options: ConfigOptions<unknown>): Promise<unknown> => {
    const fixture = new ConfigFixture()
    Object.assign(fixture.environment, environment)
    return (await fixture.follow(options)).value
  }

  test('name the fields of the schema in capitals', async () => {
    const environment = { DB_URL: 'x', DB_POOL_SIZE: '9', PORT: '8080', HOME: 'ada', DB: '' }
    const expected = { port: 8080, db: { url: 'x', poolSize: 9 } }
    expect(await valueOf(environment, { schema: Shop })).toEqual(expected)
    const schema = ark({ port: 'number', db: { url: 'string', poolSize: 'number' } })
    expect(await valueOf(environment, { schema })).toEqual(expected)
  })

  test('with a prefix are fields also if nothing knows them', async () => {
    const schema = v.object({ db: v.object({ url: v.string(), size: v.number() }) })
    const environment = { SHOP_DB_URL: 'x\r\n', SHOP_DB_SIZE: '9', DB_URL: 'y', SHOP_: 'z' }
    expect(await valueOf(environment, { schema, sources: [env('SHOP_')] })).toEqual({ db: { url: 'x', size: 9 } })
    expect(await valueOf(environment, { sources: [env('SHOP_')] })).toEqual({ db: { url: 'x', size: '9' } })
    expect(await valueOf(environment, { sources: [env()] })).toEqual({})
  })

  test('reach into records, lists and schemas that contain themselves', async () => {
    const Part = z.object({ size: z.number().optional(), get inner() { return Part.optional() } }) // prettier-ignore
    const schema = z.object({ perCountry: z.record(z.string(), z.number()), hosts: z.array(z.string()), part: Part })
    const environment = { A_PER_COUNTRY_EU: '3', A_HOSTS: '["a","b"]', A_PART_INNER_INNER_SIZE: '1' }
    expect(await valueOf(environment, { schema, sources: [env('A_')] })).toEqual({
      perCountry: { eu: 3 },
      hosts: ['a', 'b'],
      part: { inner: { inner: { size: 1 } } },
    })
  })

  test('stay texts where the schema wants texts', async () => {
    const schema = z.object({
      code: z.string(),
      on: z.boolean(),
      at: z.coerce.date(),
      both: z.union([z.string(), z.number()]),
    })
    const environment = { CODE: '007', ON: 'false', AT: '2026-01-31', BOTH: '1' }
    expect(await valueOf(environment, { schema })).toEqual({
      code: '007',
      on: false,
      at: new Date('2026-01-31'),
      both: '1',
    })
  })

  test('that the schema refuses are named, with what is wrong', async () => {
    const environment = { DB_POOL_SIZE: '900', PORT: 'eighty' }
    const refused = await valueOf(environment, { schema: Shop }).catch((error: NitroError) => error)
    expect(refused).toMatchObject({
      code: 'InvalidArgument',
      details: {
        issues: [
          'port: expected number, received string (variable PORT)',
          'db.url: expected string, received undefined',
          'db.poolSize: expected number, received string (variable DB_POOL_SIZE; as JSON: Too big: expected number to be <=100)',
        ],
      },
    })
  })
})

describe('a configuration', () => {
  /** A source that a test changes. */
  const changing = (first: unknown): ConfigSource & { set(value: unknown): void } => {
    let take: (layer: Layer) => void = () => undefined
    const set = (value: unknown): void => take(() => value)
    return {
      set,
      follow(given) {
        take = given
        set(first)
        return Promise.resolve()
      },
    }
  }
  const turn = (): Promise<unknown> => new Promise((resolve) => void setImmediate(resolve))

  test('gives the present value, then always the latest one, until the app ends', async () => {
    const fixture = new ConfigFixture()
    const source = changing({ n: 1 })
    const config = await fixture.follow({ sources: [source], schema: z.object({ n: z.number() }) })
    const reader = config[Symbol.asyncIterator]()
    expect(await reader.next()).toEqual({ done: false, value: { n: 1 } })
    for (const n of [2, 3, 4]) {
      source.set({ n })
      await turn()
    }
    expect(await reader.next()).toEqual({ done: false, value: { n: 4 } })
    const next = reader.next()
    source.set({ n: 4 })
    await turn()
    source.set({ n: 5 })
    expect(await next).toEqual({ done: false, value: { n: 5 } })
    const last = reader.next()
    fixture.configs.close()
    expect(await last).toEqual({ done: true, value: undefined })
    source.set({ n: 6 })
    await turn()
    expect(config.value).toEqual({ n: 5 })
    await expect(fixture.configs.follow({ sources: [] })).rejects.toMatchObject({ code: 'Closed' })
  })

  test('keeps the last good value, and tells once what the schema refuses', async () => {
    const fixture = new ConfigFixture()
    const source = changing({ n: 1 })
    const config = await fixture.follow({ sources: [source], schema: z.object({ n: z.number() }) })
    for (const n of ['x', 'x', 1, 2]) {
      source.set({ n })
      await turn()
      expect(config.value).toEqual({ n: n === 2 ? 2 : 1 })
    }
    expect(fixture.log).toEqual([
      'a change of the configuration is refused; the last value stays: the configuration is wrong: n: expected number, received string',
    ])
  })

  test('does not miss a change that comes while a schema is at work', async () => {
    const fixture = new ConfigFixture()
    const source = changing({ n: 1 })
    const ends: (() => void)[] = []
    const validate = (value: unknown): SchemaResult<unknown> | Promise<SchemaResult<unknown>> => {
      const { n } = value as { n: number }
      const result = n === 2 ? { issues: [{ message: 'no 2' }] } : { value }
      return n === 1 ? result : new Promise((resolve) => ends.push(() => resolve(result)))
    }
    const schema: Schema = { '~standard': { version: 1, vendor: 'test', validate } }
    const config = await fixture.follow({ sources: [source], schema })
    for (const n of [2, 3]) {
      source.set({ n })
      await turn()
    }
    for (const _ of [2, 3]) {
      ends.shift()!()
      await turn()
    }
    expect([config.value, fixture.log]).toEqual([{ n: 3 }, []])
  })

  test('has the type that the schema makes', () => {
    const typed = (app: App): Promise<Config<{ at: Date }>> =>
      app.config({ schema: z.object({ at: z.string().transform((text) => new Date(text)) }) })
    expectTypeOf(typed).returns.resolves.toHaveProperty('value').toEqualTypeOf<{ at: Date }>()
    expectTypeOf((app: App) => app.config())
      .returns.resolves.toHaveProperty('value')
      .toEqualTypeOf<unknown>()
  })
})
