/** What the store for PostgreSQL does when statements and servers fail. `e2e -- plugs postgres` has real servers. */
import { describe, expect, onTestFinished, test } from 'vitest'
import { createApp, postgresRecords } from '../../../src/platform/service/index.ts'
import type { RecordStore } from '../../../src/platform/service/index.ts'
import { FailoverPool } from '../../../src/platform/service/records/postgres/failover.ts'
import { ids } from '../../compliance/records/fixture.ts'
import { VirtualTime } from '../../net/schedulers.ts'
import { memoryRecords } from './memory-store.ts'

const failure = (code: string, message = 'it failed') => Object.assign(new Error(message), { code })

function thingsIn(records: RecordStore | string, time = new VirtualTime()) {
  const app = createApp({ records, ports: { scheduler: time, clock: time } })
  onTestFinished(() => app.close())
  return app.records<number>('things')
}

describe('a statement that fails', () => {
  test.each(['40001', '40P01'])('with %s is repeated after growing pauses', async (state) => {
    const time = new VirtualTime()
    const sentAtMs: number[] = []
    const query = async () => (sentAtMs.push(time.wallMs()) <= 6 ? Promise.reject(failure(state)) : { rows: [] })
    expect(await time.until(thingsIn(postgresRecords({ query }), time).get('a'))).toBeUndefined()
    expect(sentAtMs).toHaveLength(7)
    expect(sentAtMs[6] - sentAtMs[5]).toBeGreaterThan(10 * (sentAtMs[1] - sentAtMs[0]))
  })

  test('to serialize every time ends in Unavailable, and not before a notice has lapsed', async () => {
    const time = new VirtualTime()
    const query = async (text: string) => (text.includes('INSERT') ? Promise.reject(failure('40001')) : { rows: [] })
    const refused = { code: 'Unavailable', executed: 'no', cause: { code: '40001' } }
    await expect(time.until(thingsIn(postgresRecords({ query }), time).put('a', 1))).rejects.toMatchObject(refused)
    expect(time.wallMs()).toBeGreaterThan(6_000)
  })

  test("with CockroachDB's ambiguous result is not repeated, and may have happened", async () => {
    let writes = 0
    const query = async (text: string) =>
      text.includes('INSERT') && ++writes ? Promise.reject(failure('40003')) : { rows: [] }
    await expect(thingsIn(postgresRecords({ query })).put('a', 1)).rejects.toMatchObject({ executed: 'maybe' })
    expect(writes).toBe(1)
  })

  test("on CockroachDB's rule against two changes of a table names the setting", async () => {
    const query = () => Promise.reject(failure('0A000', 'multiple mutations of the same table "x" are not supported'))
    await expect(thingsIn(postgresRecords({ query })).put('a', 1)).rejects.toThrow(
      'SET enable_multiple_modifications_of_table',
    )
  })
})

test('an empty page that promises more is an error, and not the end of the records', async () => {
  const table = { ...memoryRecords()().table('default', 'things'), rows: async () => ({ items: [], more: true }) }
  await expect(ids(thingsIn({ table: () => table }).find())).rejects.toThrow('an empty page that is not the last')
})

test.each([
  ['postgres:///shop', 'it needs a host'],
  ['postgres://127.0.0.1/shop?sslmode=always', 'sslmode must be one of disable, '],
  ['postgres://127.0.0.1/shop?target_session_attrs=standby', 'must be one of any, read-write, primary'],
  ['postgres://127.0.0.1/shop?sslrootcert=a&ca=b', 'both ca and sslrootcert'],
  ['postgres://127.0.0.1/shop?sslmode=require&tls=false', 'both tls and sslmode'],
  ['postgres://127.0.0.1/shop?pool-size=0', 'pool-size must be a whole number'],
])('%s is refused before anything is dialled', async (address, message) => {
  await expect(thingsIn(address).get('a')).rejects.toThrow(message)
})

describe('of several servers', () => {
  function serverOf(name: string, given = {}) {
    const server = {
      name,
      standby: false,
      version: 'PostgreSQL 15',
      refusal: undefined as Error | undefined,
      fault: undefined as Error | undefined,
      dials: 0,
      statements: [] as string[],
      /** For each connection that was given back, whether it was destroyed. */
      released: [] as boolean[],
      ...given,
      pool: {
        on() {},
        async end() {},
        connect: async () => (
          server.dials++,
          server.refusal === undefined ? connection : Promise.reject(server.refusal)
        ),
      },
    }
    const connection = {
      on() {},
      release: (destroy: boolean) => void server.released.push(destroy),
      async query(text: string) {
        if (text.includes('pg_is_in_recovery')) return { rows: [server] }
        server.statements.push(text)
        return server.fault === undefined ? { rows: [] } : Promise.reject(server.fault)
      },
    }
    return server
  }
  const origin = { shown: 'postgres://a,b/shop', setting: 'THE_SETTING' }

  test('the primary is used, and those before it are not tried again', async () => {
    const servers = [serverOf('a', { refusal: failure('ETIMEDOUT') }), serverOf('b', { standby: true }), serverOf('c')]
    const pool = new FailoverPool(servers, origin)
    await pool.query('one')
    await pool.query('two')
    expect(servers).toMatchObject([
      { dials: 1 },
      { statements: [], released: [true] },
      { statements: ['one', 'two'], released: [false, false] },
    ])
  })

  test.each([
    ['Query read timeout', undefined],
    ['cannot execute INSERT in a read-only transaction', '25006'],
  ])('one that fails with "%s" is left, but the statement is not sent again', async (message, code) => {
    const servers = [serverOf('a', { fault: failure(code, message) }), serverOf('b')]
    const pool = new FailoverPool(servers, origin)
    await expect(pool.query('one')).rejects.toThrow(message)
    await pool.query('two')
    expect(servers).toMatchObject([{ statements: ['one'], released: [true] }, { statements: ['two'] }])
  })

  test('one that has become a standby behind a pooler passes the read on to the next', async () => {
    const fault = failure('22P02', 'invalid input syntax for type boolean: "it is a standby"')
    const servers = [serverOf('a', { fault }), serverOf('b')]
    await new FailoverPool(servers, origin).query('one')
    expect(servers).toMatchObject([{ released: [true] }, { statements: ['one'] }])
  })

  test('one that reports a serialization failure keeps its connection', async () => {
    const servers = [serverOf('a', { fault: failure('40001') }), serverOf('b')]
    const pool = new FailoverPool(servers, origin)
    for (const text of ['one', 'two']) await expect(pool.query(text)).rejects.toMatchObject({ code: '40001' })
    expect(servers[0].released).toEqual([false, false])
  })

  test('none is usable: the error gives the reason for each, and nothing was written', async () => {
    const servers = [serverOf('a', { refusal: failure('ECONNREFUSED', '') }), serverOf('b', { standby: true })]
    await expect(new FailoverPool(servers, origin).query('one')).rejects.toMatchObject({
      code: 'Unavailable',
      executed: 'no',
      message: expect.stringMatching(/\(a: ECONNREFUSED; b: it is a standby\)\. Check .* THE_SETTING/),
    })
  })

  test.each([
    [new Error('timeout exceeded when trying to connect'), 'All connections are busy'],
    [failure('53300', 'too many clients already'), 'Lower pool-size'],
    [failure('08P01', 'unsupported startup parameter: options'), 'set it with ALTER ROLE'],
    [failure('08P01', 'no such database: shpo'), 'Add the database to PgBouncer'],
    [failure('08P01', 'SASL authentication failed'), 'refused the login'],
  ])('one that refuses with %s has advice of its own', async (refusal, advice) => {
    await expect(new FailoverPool([serverOf('a', { refusal })], origin).query('one')).rejects.toThrow(advice)
  })

  test('CockroachDB gets its setting once for each connection', async () => {
    const server = serverOf('a', { version: 'CockroachDB CCL v24.3.0' })
    const pool = new FailoverPool([server], origin)
    await pool.query('one')
    await pool.query('two')
    expect(server.statements).toEqual(['SET enable_multiple_modifications_of_table = true', 'one', 'two'])
  })
})
