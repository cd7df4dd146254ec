import * as v from 'valibot'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { NitroError, latin1, utf8 } from '../../../base/index.ts'
import type { Node } from '../../../src/node/index.ts'
import type { Settings } from '../../../src/platform/service/index.ts'
import { env } from '../../../src/platform/service/config/env.ts'
import { StoredSettings } from '../../../src/platform/service/settings/settings.ts'
import { seededRandom } from '../../net/schedulers.ts'
import { World } from '../../node/world.ts'
import { onlyKey } from '../../support/namespace-key.ts'
import { ConfigFixture } from '../config/fixture.ts'

let world: World
let node: Node
let key: Uint8Array | undefined
let settings: Settings

const settingsOf = (name?: string, store = node.store): Settings => {
  const namespaceKey = (namespace, options): Promise<Uint8Array> =>
    key === undefined
      ? Promise.reject(new NitroError('EncryptionRequired', 'no authority'))
      : onlyKey(key)(namespace, options)
  const ports = {
    clock: world.time,
    random: seededRandom(3),
    state: () => Promise.resolve({ store, auth: { namespaceKey } }),
    names: () => Promise.resolve({ namespace: 'default', name: 'shop' }),
  }
  return new StoredSettings(ports, name)
}

beforeEach(async () => {
  world = new World()
  node = await world.open('n1')
  await node.ready()
  key = new Uint8Array(32).fill(7)
  settings = settingsOf()
})

afterEach(async () => {
  await node.close()
  world.stop()
})

describe('settings', () => {
  test('are set, read and deleted by their paths', async () => {
    expect(await settings.get()).toBeUndefined()
    expect(await settings.set('db', { url: 'x', size: 3, none: undefined, list: [1, { a: null }] })).toEqual({
      version: 1,
    })
    await settings.set('db.size', 4)
    await settings.set('on', false)
    expect(await settings.get('db')).toEqual({ url: 'x', size: 4, list: [1, { a: null }] })
    expect([await settings.get('db.url'), await settings.get('db.url.length'), await settings.get('d')]).toEqual([
      'x',
      undefined,
      undefined,
    ])
    await settings.set('db.url.host', 'y')
    expect(await settings.delete('db.list')).toEqual({ version: 5 })
    expect(await settings.delete('db.list')).toEqual({ version: 5 })
    expect(await settings.set('on', false)).toEqual({ version: 5 })
    expect(await settings.get()).toEqual({ db: { url: { host: 'y' }, size: 4 }, on: false })
    await settings.set('db', {})
    expect(await settings.get('db')).toEqual({})
  })

  test('of other names are others', async () => {
    await settings.set('a', 1)
    expect(await settingsOf('Shop').get('a')).toBe(1)
    expect(await settingsOf('shopping').get()).toBeUndefined()
    expect(() => settingsOf('a/b')).toThrow('is no name')
  })

  test.each<[string, (one: Settings) => Promise<unknown>, string]>([
    ['an empty path', (one) => one.set('', 1), 'InvalidArgument'],
    ['a path with an empty name', (one) => one.get('a..b'), 'InvalidArgument'],
    ['a name that changes what an object is', (one) => one.set('a.__proto__.b', 1), 'InvalidArgument'],
    ['such a name in a value', (one) => one.set('a', JSON.parse('{ "__proto__": 1 }')), 'InvalidArgument'],
    ['no value', (one) => one.set('a', undefined), 'InvalidArgument'],
    ['a value that JSON lacks', (one) => one.set('a', new Map()), 'NotCanonical'],
    ['more than half a mebibyte', (one) => one.set('a', 'x'.repeat(600_000)), 'LimitExceeded'],
    ['a version that is none', (one) => one.rollback(0), 'InvalidArgument'],
    ['a version that never was', (one) => one.rollback(1), 'NotFound'],
  ])('refuse %s', async (_what, run, code) => {
    await expect(run(settings)).rejects.toMatchObject({ code })
  })

  test('refuse a value that contains itself', async () => {
    const value: Record<string, unknown> = {}
    value['self'] = value
    await expect(settings.set('a', value)).rejects.toMatchObject({ code: 'InvalidArgument' })
  })

  test('lose no change when many make some at once', async () => {
    const names = Array.from({ length: 10 }, (_, at) => `n${at}`)
    const versions = await Promise.all(names.map((name) => settingsOf().set(name, name)))
    expect(versions.map(({ version }) => version).sort((a, b) => a - b)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10])
    expect(await settings.get()).toEqual(Object.fromEntries(names.map((name) => [name, name])))
  })

  test('go back to any of the last 100 versions, as a new one', async () => {
    await settings.set('a', { b: 1, c: 1 })
    await settings.set('secret', 'before', { secret: true })
    for (let n = 3; n <= 103; n++) await settings.set(n % 2 === 0 ? 'a.b' : 'a.d', n)
    await settings.delete('a')
    const versions = await settings.versions()
    expect([versions.length, versions[0]?.version, versions.at(-1)?.version]).toEqual([100, 104, 5])
    expect(versions[0]?.paths).toEqual(['a.b', 'a.c', 'a.d'])
    await expect(settings.rollback(4)).rejects.toMatchObject({ code: 'NotFound' })
    expect(await settings.rollback(6)).toEqual({ version: 105 })
    expect(await settings.get()).toEqual({ a: { b: 6, c: 1, d: 5 }, secret: 'before' })
    expect(await settings.rollback(104)).toEqual({ version: 106 })
    expect(await settings.get()).toEqual({ secret: 'before' })
    expect((await node.store.range({ prefix: '\0ndefault/settings/shop/changes/', countOnly: true })).count).toBe(100)
  })

  test('of a later release are refused', async () => {
    await node.store.put('\0ndefault/settings/shop/now', Uint8Array.of(10, 2, 3, 9, 0))
    await expect(settings.get()).rejects.toMatchObject({ code: 'UnsupportedFormat' })
    await node.store.put('\0ndefault/settings/shop/now', 'rubbish')
    await expect(settings.get()).rejects.toMatchObject({ code: 'MalformedFrame' })
  })
})

describe('secrets', () => {
  test.each([{ secrets: true }, true])(
    'are not written in plain text when they are asked for by %j',
    async (options) => {
      await expect(settings.set('a', 'hunter2', options as never)).rejects.toMatchObject({ code: 'InvalidArgument' })
      expect(await settings.get()).toBeUndefined()
    },
  )

  const everything = async (): Promise<string> => {
    let all = ''
    for await (const { value } of node.store.entries({ prefix: '\0n' })) all += latin1(value)
    return all
  }

  test('are nowhere in the store, and readable with the key alone', async () => {
    await settings.set('db.password', 'hunter2 hunter2', { secret: true })
    await settings.set('db.password', 'hunter3 hunter3', { secret: true })
    expect(await settingsOf().get('db')).toEqual({ password: 'hunter3 hunter3' })
    const stored = await everything()
    expect(stored).toContain('password')
    expect(stored).not.toMatch(/hunter/)
    expect((await settings.set('db.password', 'hunter3 hunter3', { secret: true })).version).toBe(3)

    await settings.set('db.url', 'x')
    key = undefined
    const other = settingsOf()
    expect(await other.get('db.url')).toBe('x')
    await expect(other.get('db')).rejects.toMatchObject({ code: 'EncryptionRequired' })
    await expect(other.set('a', 'b', { secret: true })).rejects.toMatchObject({ code: 'EncryptionRequired' })
    key = new Uint8Array(32).fill(8)
    await expect(other.get('db')).rejects.toThrow('under an earlier authority')
  })

  test('count at their place only', async () => {
    await settings.set('mine', 'hunter2', { secret: true })
    const [entry] = (await node.store.range({ prefix: '\0ndefault/settings/shop/now' })).entries
    const moved = latin1(entry!.value).replace('mine', 'open')
    await node.store.put(
      '\0ndefault/settings/shop/now',
      Uint8Array.from(moved, (one) => one.charCodeAt(0)),
    )
    await expect(settings.get('open')).rejects.toMatchObject({ code: 'DataCorrupt' })
    await node.store.put('\0ndefault/settings/other/now', entry!.value)
    await expect(settingsOf('other').get('mine')).rejects.toMatchObject({ code: 'DataCorrupt' })
  })

  test('may be objects, which are set as a whole', async () => {
    await settings.set('aws', { id: 'i', key: utf8('k') }, { secret: true })
    expect(await settings.get('aws.id')).toBe('i')
    await expect(settings.set('aws.id', 'j')).rejects.toThrow('aws is one secret')
    await expect(settings.delete('aws.id')).rejects.toThrow('can only be set or deleted as a whole')
    await settings.set('aws', 'none', { secret: false })
    expect(await settings.get()).toEqual({ aws: 'none' })
  })

  test('are not replaced by plain text because somebody forgets the option', async () => {
    await settings.set('db.password', 'old', { secret: true })
    const refusal = 'db.password is a secret, and would be stored unencrypted'
    await expect(settings.set('db.password', 'new')).rejects.toThrow(refusal)
    await expect(settings.set('db', { ...(await settings.get<object>('db')), url: 'a' })).rejects.toThrow(refusal)
    await settings.set('db.url', 'b')
    expect(await settings.get()).toEqual({ db: { password: 'old', url: 'b' } })
    await settings.delete('db.password')
    await settings.set('db.password', 'none')
    expect(await settings.get('db.password')).toBe('none')
  })
})

test('a configuration follows settings, secrets included, and goes on when a secret cannot be read', async () => {
  await settings.set('db', { url: 'x', password: 'p' })
  await settings.set('db.password', 'hunter2', { secret: true })
  const scene = new ConfigFixture(world.time, node.store)
  scene.environment['DB_URL'] = 'y'
  const config = await scene.configs.follow({ sources: [settings, env()] })
  expect(config.value).toEqual({ db: { url: 'y', password: 'hunter2' } })
  const values = config[Symbol.asyncIterator]()
  await values.next()
  await settings.rollback(1)
  expect((await values.next()).value).toEqual({ db: { url: 'y', password: 'p' } })
  const now = '\0ndefault/settings/shop/now'
  const { value } = (await node.store.get(now))!
  await node.store.put(now, 'rubbish')
  await world.until(() => scene.log.length > 0)
  expect(scene.log).toEqual(['watching the settings failed: the key holds no settings'])
  await node.store.put(now, value)
  await settings.delete('db.password')
  expect((await values.next()).value).toEqual({ db: { url: 'y' } })
  scene.configs.close()
})

test('a secret that the schema refuses is neither in the error nor in the log', async () => {
  const schema = v.object({ port: v.number(), db: v.object({ pin: v.pipe(v.string(), v.digits()) }) })
  await settings.set('port', 'eighty')
  await settings.set('db.pin', 'hunter2', { secret: true })
  const scene = new ConfigFixture(world.time, node.store)
  const error = await scene.configs.follow({ schema, sources: [settings] }).catch((thrown: unknown) => thrown)
  expect(error).toMatchObject({ message: expect.stringMatching(/port: .*"eighty".*; db\.pin: .*secret/) })
  expect(JSON.stringify([String(error), (error as NitroError).details])).not.toContain('hunter2')
  await settings.set('port', 80)
  await settings.set('db', { pin: '1234' }, { secret: true })
  await scene.configs.follow({ schema, sources: [settings] })
  await settings.set('db', { pin: 'hunter3' }, { secret: true })
  await world.until(() => scene.log.length > 0)
  expect(scene.log).toEqual([expect.stringMatching(/db\.pin: the schema refuses a secret here$/)])
  scene.configs.close()
})

test('a wrong path rejects, as all else that goes wrong', async () => {
  await expect(settings.delete('a..b')).rejects.toMatchObject({ code: 'InvalidArgument' })
})
