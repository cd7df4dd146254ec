/** The CLI commands `service config` and `service stream`, on a real in-memory node. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { openNode, type Node } from '../../src/node/index.ts'
import { onlyKey } from '../support/namespace-key.ts'
import { createApp, type App } from '../../src/platform/service/index.ts'
import { runInHarness, type HarnessOptions, type Outcome } from './harness.ts'

let node: Node
let app: App
let cluster: NonNullable<HarnessOptions['node']>

beforeAll(async () => {
  node = await openNode({ sizes: { logSegmentBytes: 1 << 20 } })
  await node.ready()
  // An in-memory node has no certificate authority to provide this key.
  const auth = { namespaceKey: onlyKey(new Uint8Array(32).fill(7)) } as unknown as Node['auth']
  cluster = { store: node.store, leases: node.leases, session: node.session, streams: node.streams, auth }
  app = createApp({ cluster: node })
})

afterAll(async () => {
  await app.close()
  await node.close()
})

const run = (line: string, options: HarnessOptions = {}): Promise<Outcome> =>
  runInHarness(['service', ...line.split(' ')], { node: cluster, ...options })
const json = async (line: string): Promise<unknown> => JSON.parse((await run(`${line} -o json`)).out)

describe('service config', () => {
  test('keeps the digits of large integers', async () => {
    const id = 9876543210987654321n
    for (const line of [`text ${id}`, `json ${id} --json`, `list [${id}]`]) await run(`config set large ${line}`)
    expect(await app.settings('large').get()).toEqual({ text: String(id), json: id, list: [id] })
  })

  test('refuses to round large integers', async () => {
    expect((await run('config set rounded flag 1 --large-integers round')).err).toContain('never rounded')
    const environment = { NITROSTATE_LARGE_INTEGERS: 'round' }
    expect((await run('config set rounded variable 1', { environment })).err).toContain('never rounded')
  })

  test('writes what an app reads, with the type that was meant', async () => {
    const lines = ['size 20', 'on true', 'url pg://db', 'version 1.10', 'zip 3000 --text', 'list [1,"a"]']
    for (const line of lines) expect((await run(`config set typed db.${line}`)).code, line).toBe(0)
    await run('config set typed note', { input: 'two\nlines\n' })
    const all = {
      db: { size: 20, on: true, url: 'pg://db', version: '1.10', zip: '3000', list: [1, 'a'] },
      note: 'two\nlines',
    }
    expect(await app.settings('typed').get()).toEqual(all)
    expect(await json('config get typed')).toEqual(all)
    expect((await run('config get typed db.url')).out).toBe('pg://db\n')
  })

  test('says how to get a cluster that takes secrets', async () => {
    const { code, err } = await run('config set bare db.url pg://db --secret', {
      node: { ...cluster, auth: node.auth },
    })
    expect(code).toBe(1)
    expect(err).toMatch(/^error: EncryptionRequired: .*\nhint: .*"nitrostate dev --tls".*\n$/)
  })

  test('prints a secret only by its own path, and stores no plain text', async () => {
    await run('config set safe db.password --secret', { typed: ['12345678\r'] })
    expect(await json('config get safe')).toEqual({ db: { password: '(secret)' } })
    expect(await json('config get safe db.password')).toBe('12345678')
    const { entries } = await node.store.range({ prefix: '\0ndefault/' })
    expect(entries.length).toBeGreaterThan(0)
    expect(entries.filter(({ value }) => Buffer.from(value).includes('12345678'))).toEqual([])
  })

  test('says what to do about a secret whose key is gone', async () => {
    await run('config set lost db.password 1 --secret')
    const auth = { namespaceKey: onlyKey(new Uint8Array(32).fill(8)) } as unknown as Node['auth']
    const { err } = await run('config get lost db.password', { node: { ...cluster, auth } })
    expect(err).toContain('hint: this cluster lacks its key; write it anew')
  })

  test('deletes, lists versions, and goes back', async () => {
    await run('config set past a 1')
    expect(await json('config delete past a')).toEqual({ version: 2 })
    expect(await json('config versions past')).toMatchObject([{ version: 2, paths: ['a'] }, { version: 1 }])
    expect((await run('config get past a')).code).toBe(3)
    expect(await json('config rollback past 1')).toEqual({ version: 3 })
    expect(await json('config get past a')).toBe(1)
  })
})

describe('service stream', () => {
  /** Dead-letters the first events of a stream, as a consumer would. */
  async function bury(name: string, group: string, count: number): Promise<void> {
    const stream = `default/${name}`
    await node.streams.begin(stream, group, 1)
    const { events } = await node.streams.read(stream, { from: 1 })
    for (const event of events.slice(0, count))
      await node.streams.bury(stream, group, event, { attempts: 5, reason: 'no' })
  }

  test('the list names the other namespaces that have streams, the largest first', async () => {
    await node.streams.append('blog/s', [{ value: 'x' }])
    await node.streams.append('shop/s', [{ value: 'x'.repeat(5000) }])
    expect((await run('stream list')).err).toMatch(/other namespaces have streams: shop, .*blog.* --namespace shop"/)
  })

  test('makes, lists and reads a stream, also events that are no MessagePack', async () => {
    const settings = { partitions: 2, retainBytes: 1 << 30, retainMs: 30 * 86_400_000 }
    expect(await json('stream set seen --partitions 2 --retain-size 1G --retain-time 30d')).toEqual(settings)
    expect(await json('stream set seen')).toEqual(settings)
    expect(await run('stream set seen --partitions 3')).toMatchObject({
      code: 2,
      err: expect.stringContaining('never changes'),
    })
    await app.stream('seen').append([{ n: 1 }, 'two'], { key: 'k' })
    await node.streams.append('default/seen', [{ value: 'plain text' }])
    expect(await json('stream list')).toMatchObject([{ name: 'seen', events: 3, last: 3 }])
    expect(await json('stream read seen')).toMatchObject([
      { sequence: 1, key: 'k', value: { n: 1 } },
      {},
      { value: 'plain text' },
    ])
    expect((await run('stream read seen --from 2 --limit 1 -o value')).out).toBe('two\n')
    expect((await run('stream read seen --from 2999-01-01')).out).toBe('')
  })

  test('a retry says once how many dead letters retention has dropped', async () => {
    await node.streams.set('default/large.dead.g', { retainBytes: 1 })
    await app.stream('large').append(Array(3).fill('x'.repeat(70_000)))
    await bury('large', 'g', 3)
    expect((await run('stream retry large g')).err).toContain('dropped 2 of the dead letters')
    expect((await run('stream retry large g')).err).toBe('')
    for (const name of ['large', 'large.dead.g']) await node.streams.remove(`default/${name}`)
  })

  test('rewinds a group, and lists delayed events', async () => {
    await app.stream('again').append([1, 2, 3])
    await app.stream('again').append(4, { delayMs: 1e9 })
    await node.streams.begin('default/again', 'g', 'end')
    expect(await json('stream rewind again g --to 2')).toEqual({ position: 2 })
    expect(await json('stream groups again')).toMatchObject([{ position: 2, lag: 2 }])
    expect(await run('stream rewind again g')).toMatchObject({ code: 2, err: expect.stringContaining('--to') })
    expect(await run('stream rewind again g --to 9')).toMatchObject({
      code: 2,
      err: expect.stringContaining('ends before 4'),
    })
    expect(await run('stream rewind again h --to 1')).toMatchObject({
      code: 3,
      err: expect.stringMatching(/no group h\nhint: .*stream groups/),
    })
    expect((await run('stream list')).out).toMatch(/DELAYED\nagain .* 1\n/)
  })

  test('removes one group, or a stream with its delayed events', async () => {
    await app.stream('old').append(1, { delayMs: 1e9 })
    for (const group of ['g', 'h']) await node.streams.begin('default/old', group, 1)
    expect(await json('stream remove old --group g')).toEqual({ removed: 'g' })
    expect(await run('stream remove old --group g')).toMatchObject({ code: 3 })
    // Neither slip may remove the whole stream.
    for (const slip of ['h', '--group=']) expect(await run(`stream remove old ${slip}`)).toMatchObject({ code: 2 })
    expect(await node.streams.status('default/old')).toMatchObject({ delayed: 1, groups: [{ name: 'h' }] })
    expect(await json('stream remove old')).toEqual({ removed: 'old' })
    expect(await run('stream remove old')).toMatchObject({ code: 3 })
  })

  test('follows a stream that is not there yet', async () => {
    const reading = run('stream read later --follow --limit 1 -o value')
    await app.stream('later').append('here')
    expect(await reading).toMatchObject({ code: 0, out: 'here\n' })
  })

  test('retries each dead letter once, also if two do it at the same time', async () => {
    for (const key of ['a', 'b', 'c']) await app.stream('orders').append(key, { key })
    await bury('orders', 'billing', 2)
    expect(await json('stream groups orders')).toEqual([{ group: 'billing', position: 3, lag: 1, deadLetters: 2 }])
    const both = await Promise.all([1, 2].map(() => run('stream retry orders billing -o value')))
    expect(both.reduce((sum, { out }) => sum + Number(out), 0)).toBe(2)
    expect(await json('stream retry orders billing')).toEqual({ retried: 0 })
    expect(await json('stream read orders --from 4')).toMatchObject([
      { key: 'a', value: 'a' },
      { key: 'b', value: 'b' },
    ])
    expect(await json('stream groups orders')).toMatchObject([{ lag: 3, deadLetters: 0 }])
  })

  test('refuses a retry beside other groups until the upgrade is finished, since older consumers would get it too', async () => {
    await app.stream('mixed').append([1])
    await bury('mixed', 'billing', 1)
    await bury('mixed', 'mail', 0)
    const retry = (active) =>
      run('stream retry mixed billing -o value', { admin: { status: async () => ({ ...node.status(), active }) } })
    expect((await retry(['flag 26'])).err).toContain('other groups may get the events a second time: mail')
    expect((await retry(node.status().active)).out).toBe('1\n')
  })

  test('retries and discards single letters for their group, and lists those that still wait', async () => {
    await app.stream('shared').append([1, 2, 3, 4])
    await bury('shared', 'billing', 4)
    await bury('shared', 'mail', 0)
    expect(await json('stream retry shared billing --letter 2')).toEqual({ retried: 1 })
    expect((await run('stream retry shared billing --letter 2')).code).toBe(3)
    expect(await json('stream discard shared billing --letter 4 --yes')).toEqual({ discarded: 1 })
    expect(await json('stream read shared.dead.billing')).toMatchObject([{ value: 1 }, { value: 3 }])
    expect(await json('stream retry shared billing --all-groups')).toEqual({ retried: 2 })
    const appended = await json('stream read shared --from 5')
    expect(appended.map(({ retriedFor }) => retriedFor)).toEqual(['billing', undefined, undefined])
    await bury('shared', 'audit', 2)
    expect(await json('stream discard shared audit --yes')).toEqual({ discarded: 2 })
    expect((await run('stream retry shared nobody')).code).toBe(3)
  })
})

test.each([
  ['config get nobody', 3],
  ['config delete nobody a', 3],
  ['config rollback nobody 1', 3],
  ['config set a b..c 1', 2],
  ['config set a b {x', 2],
  ['config set a b', 2],
  ['stream read nothing', 3],
  ['stream groups nothing', 3],
  ['stream set nothing', 3],
  ['stream read a/b', 2],
  ['stream read a --from soon', 2],
  ['stream set a --retain-time 7', 2],
])('%s ends with %i', async (line, code) => {
  expect(await run(line)).toMatchObject({ code, out: '' })
})
