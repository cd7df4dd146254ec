import * as fc from 'fast-check'
import { stringify as toml } from 'smol-toml'
import { expect, test, vi } from 'vitest'
import { stringify as yaml } from 'yaml'
import { z } from 'zod'
import { defaults } from '../../../src/platform/service/config/defaults.ts'
import { file } from '../../../src/platform/service/config/file.ts'
import { readDotenv } from '../../../src/platform/service/config/formats/dotenv.ts'
import { VirtualTime } from '../../net/schedulers.ts'
import { ConfigFixture } from './fixture.ts'

/** Skips all pauses, since virtual time cannot wait for a reader to load. */
class HastyTime extends VirtualTime {
  override after(_delayMs: number, run: () => void) {
    const immediate = setImmediate(run)
    return { cancel: () => clearImmediate(immediate) }
  }
}

async function read(name, text, { schema, ...options } = {}) {
  const fixture = new ConfigFixture(new HastyTime())
  fixture.write(name, text)
  const config = await fixture.configs.follow({ schema, sources: [file(name, options)] })
  await config.close()
  return config.value
}

const schema = z.strictObject({
  name: z.string(),
  db: z.object({ poolSize: z.number(), id: z.bigint(), tls: z.boolean() }),
})
const id = 1234567890123456789n

test.each([
  ['shop.json', `{ // one\n"name": "K//ä#se", /* two */\n"db": { "poolSize": 7, "id": ${id}, "tls": false, },\n}`],
  ['SHOP.YML', `---\nname: K//ä#se # one\ndb:\n  <<: { poolSize: 7 }\n  id: ${id}\n  tls: no\n---\n`],
  ['shop.toml', `name = "K//ä#se" # one\n[db]\npoolSize = 7\nid = ${id}\ntls = false\n`],
  [
    '.env.local',
    `NAME="K//ä#se" # or "x"\n  # A=1\n \nexport DB_POOL_SIZE = 7\nA=\nDB_ID=${id} # one\nB=1\nDB_TLS=False`,
  ],
  ...['.env-production', 'config/.env_test', '.envrc', 'shop.env-eu'].map((name) => [
    name,
    `export NAME="K//ä#se"\nDB_POOL_SIZE=7\nDB_ID=${id}\nDB_TLS=false`,
  ]),
])('%s is read the same however it was saved', async (name, text) => {
  const windows = `\ufeff${text.replaceAll('\n', '\r\n')}`
  for (const saved of [text, windows, Buffer.from(windows, 'utf16le'), text.replaceAll('\n', '\r')]) {
    expect(await read(name, saved, { schema })).toEqual({ name: 'K//ä#se', db: { poolSize: 7, id, tls: false } })
  }
})

test.each([
  ['a.yaml', '', {}],
  ['a.yaml', '# nothing', {}],
  ['a.yaml', 'a: &x { b: &y 1 }\nc: [*x, *y]', { a: { b: 1 }, c: [{ b: 1 }, 1] }],
  ['a.toml', 'day = 2026-01-31', { day: '2026-01-31' }],
  ['a.toml', '{ "json": 1 }', { json: 1 }],
  ['.env.json', '{ "json": 1, }', { json: 1 }],
  ['.env', 'DB_URL=a=b\nKEY="one\n#two"\nA=1\nA=2\nB= # none', { db: { url: 'a=b' }, key: 'one\n#two', a: '2' }],
])('%s with %j has the values %j', async (name, text, values) => {
  expect(await read(name, text)).toEqual(values)
})

test('the word no of YAML has the type of its default, and is refused without one', async () => {
  const fixture = new ConfigFixture()
  fixture.write('a.yaml', 'country: NO\nskipAuth: no')
  const follow = (values) => fixture.follow({ sources: [defaults(values), file('a.yaml')] })
  expect((await follow({ country: '', skipAuth: true })).value).toEqual({ country: 'NO', skipAuth: false })
  await expect(follow({ country: '' })).rejects.toThrow('skipAuth: a string would count as true')
})

test.each([
  ['a.jsonc', '{ /* one\n */ "a": hunter2 }'],
  ...[
    'a: hunter2',
    'b: !vault hunter2',
    'b: *hunter2',
    'b: {{ hunter2 }}',
    '\tb: hunter2',
    'b: |hunter2',
    '---\nb: 1',
  ].map((line) => ['a.yaml', `a: 1\n${line}\n`]),
  ['a.toml', 'a = 1\nb = hunter2'],
  ...['hunter2', 'B: hunter2', 'B="hunter2', 'B="a"hunter2"', 'B=a#hunter2', 'B=#hunter2'].map((line) => [
    '.env',
    `A=1\n${line}\nC=3`,
  ]),
])('the error of %s with %j names the file and the line, but no value', async (name, text) => {
  const { code, message } = await read(name, text).catch((error) => error)
  expect(code).toBe('InvalidArgument')
  expect(message).toMatch(new RegExp(`^${name} is no configuration: invalid \\w+ at line 2\\b`))
  expect(message).not.toContain('hunter2')
})

test('a value that contains itself, and one that the schema refuses, are explained', async () => {
  await expect(read('a.yaml', 'a: &a\n  b: *a')).rejects.toThrow('contains itself')
  await expect(read('.env', 'NAME="a\nb"\nDB_TLS=maybe', { schema })).rejects.toThrow('DB_TLS in .env, line 3')
})

test('options name the format and the prefix, and misspelt ones are refused', async () => {
  expect(await read('vars', 'SHOP_A=1\nB=2', { format: 'env', prefix: 'SHOP_' })).toEqual({ a: '1' })
  expect(() => file('a', { format: 'yml' })).toThrow('one of json, yaml, toml, env')
  expect(() => file('a', { fromat: 'yaml' })).toThrow('fromat')
  expect(() => file('a.yaml', { prefix: 'A_' })).toThrow('prefix')
  expect(['a.json', 'b.json'].map(file)).toHaveLength(2)
})

test('the valid first half of a file is not used while the file is being written', async () => {
  const fixture = new ConfigFixture()
  fixture.write('a.yaml', 'a: 1\nb: 1')
  const config = await fixture.configs.follow({ sources: [file('a.yaml')] })
  const after = async (text, ms) => {
    fixture.write('a.yaml', text)
    await fixture.time.pass(ms)
    await vi.dynamicImportSettled()
    return config.value
  }
  expect(await after('', 1_900)).toEqual({ a: 1, b: 1 })
  expect(await after('a: 2\n', 300)).toEqual({ a: 1, b: 1 })
  expect(await after('a: 2\nb: 2', 999)).toEqual({ a: 2, b: 2 })
})

test('any values are read the same from JSON with comments, YAML and TOML', async () => {
  const key = fc.stringMatching(/^[a-z]{1,5}$/)
  const leaf = fc.oneof(fc.string(), fc.integer(), fc.boolean())
  const values = fc.dictionary(key, fc.oneof(leaf, fc.array(leaf), fc.dictionary(key, leaf)))
  await fc.assert(
    fc.property(values, async (value) => {
      const texts = { 'a.json': `/* " */${JSON.stringify(value)}//`, 'a.yaml': yaml(value), 'a.toml': toml(value) }
      for (const [name, text] of Object.entries(texts)) expect(await read(name, text)).toEqual(value)
    }),
  )
})

test('any value in single quotes is read as it stands, and leaves the next variable alone', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: fc.constantFrom(...'a #="`\n\\n$'.split('')) }), (text) => {
      expect(readDotenv(`A='${text}'\nB=1`, '.env')).toMatchObject([{ text }, { name: 'B', text: '1' }])
    }),
  )
})

test('a value that the schema refuses is named with the file that has set it', async () => {
  const fixture = new ConfigFixture(new HastyTime())
  fixture.write('a.yaml', 'name: 7\ndb:\n  poolSize: 1\n  tls: true')
  fixture.write('b.toml', '[db]\npoolSize = "many"')
  const sources = [file('a.yaml'), file('b.toml')]
  const { details } = await fixture.configs.follow({ schema, sources }).catch((error) => error)
  expect(details.issues).toEqual([
    'name: expected string, received number (file a.yaml)',
    'db.poolSize: expected number, received string (file b.toml)',
    'db.id: expected bigint, received undefined',
  ])
})
