/**
 * Runs the compliance suite for records on three servers and on PostgreSQL, and tests locking, timeouts and
 * permissions, which need a real database.
 */
import { deepStrictEqual, rejects } from 'node:assert'
import { createApp, postgresRecords } from '../../../src/platform/service/index.ts'
import type { App, PostgresPool } from '../../../src/platform/service/index.ts'
import { engineRecords } from '../../../src/platform/service/records/engine.ts'
import { RecordFixture, recordCases } from '../../compliance/records/index.ts'
import type { RecordBackend } from '../../compliance/records/index.ts'
import { ids } from '../../compliance/records/fixture.ts'
import { expect, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { startPostgres } from './postgres.ts'
import type { Postgres } from './postgres.ts'

export async function records(report: Report, cluster: Cluster): Promise<void> {
  report.section('records, on three servers and on PostgreSQL')
  const postgres = await startPostgres()
  try {
    await report.check('apps that begin at once on an empty database make its tables', () => begin(postgres))
    await suite(report, cluster, postgres)
    await report.check('an index that is declared while twenty write has all records', () => indexUnderLoad(postgres))
    await report.check('a write that has waited for the declaration of an index keeps that index', () =>
      waited(postgres),
    )
    await report.check('writers give way to the declaration of an index that waits for a lock', () =>
      givesWay(postgres),
    )
    await report.check('an app that dies while it declares an index holds up writers only for a while', () =>
      lapses(postgres),
    )
    await report.check('a write that statement_timeout has ended does not commit later', () => timedOut(postgres))
    await report.check('a write that arrives late does not overwrite a newer one', () => arrivesLate(postgres))
    await report.check('a user of PostgreSQL needs rights to the two tables, and no others', () => rights(postgres))
    await report.check('without PostgreSQL, calls say so', async () => {
      const app = appOn(postgres.pool())
      await postgres.stop()
      const away = { code: 'Unavailable', executed: 'no', message: /^PostgreSQL: .*ECONNREFUSED/ }
      await rejects(app.records<number>('numbers').put('a', 1), away)
      await app.close()
    })
  } finally {
    await postgres.close()
  }
}

function appOn(pool: PostgresPool): App {
  return createApp({ records: postgresRecords(pool) })
}

async function suite(report: Report, cluster: Cluster, postgres: Postgres): Promise<void> {
  const client = await cluster.client()
  const store = postgresRecords(postgres.pool())
  const strict = postgres.pool({ options: '-c default_transaction_isolation=repeatable\\ read' })
  const places: Readonly<Record<string, RecordBackend>> = {
    engine: {
      store: engineRecords(client.store),
      app: ({ clock, ...others }) => createApp({ ...others, cluster: client, ports: { clock } }),
    },
    postgres: { store, app: ({ clock, ...others }) => createApp({ ...others, records: store, ports: { clock } }) },
    'postgres-small-pages-repeatable-read': { store: postgresRecords(strict) },
  }
  for (const [at, one] of recordCases.entries()) {
    await report.check(one.name, async () => {
      const runs = Object.entries(places).map(([name, place]) =>
        new RecordFixture(place, `${name}-${at}`).run(one).catch((error: unknown) => {
          throw new Error(`on ${name}: ${error instanceof Error ? error.stack : String(error)}`)
        }),
      )
      const [first, ...others] = await Promise.all(runs)
      for (const answers of others) deepStrictEqual(answers, first)
    })
  }
}

/** Waits until so many statements wait for a lock. */
async function untilWaiting(postgres: Postgres, count: number): Promise<void> {
  const pool = postgres.pool({ max: 1 })
  const waiting = async () => (await pool.query('SELECT FROM pg_locks WHERE NOT granted')).rows.length
  await until(`${count} statements wait`, async () => (await waiting()) >= count)
}

async function begin(postgres: Postgres): Promise<void> {
  const pool = postgres.pool()
  // No app goes on until all have found the tables missing, and they take turns only inside the server.
  const held = postgres.pool({ max: 1 })
  await held.query('BEGIN; CREATE TABLE nitrostate_records ()')
  const apps = Array.from({ length: 8 }, () => appOn(pool))
  const written = Promise.all(apps.map((app, at) => app.records<number>('numbers').put(`n${at}`, at)))
  await untilWaiting(postgres, apps.length)
  await held.query('ROLLBACK')
  await written
  const found = await ids(apps[0]?.records('numbers').find() as AsyncIterable<{ id: string }>)
  await Promise.all(apps.map((app) => app.close()))
  expect(found.length === apps.length, `found are ${found.join(', ')}`)
}

/** Builds an index while writers hold overlapping locks. They keep writing until the index is complete. */
async function indexUnderLoad(postgres: Postgres): Promise<string> {
  const [old, young] = [appOn(postgres.pool({ max: 20 })), appOn(postgres.pool())]
  const indexed = young.records<{ n: number }>('crowd', { indexes: ['n'] })
  const recordsMax = 5_000
  const state = { count: 0, isWhole: false }
  const write = async (): Promise<void> => {
    while (!state.isWhole && state.count < recordsMax) {
      const n = state.count++
      await old.records<{ n: number }>('crowd').put(String(n), { n })
      if (n !== 200) continue
      await ids(indexed.find({ order: 'n', limit: 1 }))
      state.isWhole = true
    }
  }
  await Promise.all(Array.from({ length: 21 }, write))
  const found = await ids(indexed.find({ order: 'n' }))
  await Promise.all([old.close(), young.close()])
  expect(state.count < recordsMax, 'the index had to wait until the writers were done')
  expect(
    found.length === state.count && found.every((id, at) => id === String(at)),
    `${found.length} of ${state.count} records are found`,
  )
  return `${state.count} records`
}

/** The statement of the write begins before the declaration is committed, so its snapshot does not have it. */
async function waited(postgres: Postgres): Promise<void> {
  const [pool, held] = [postgres.pool(), postgres.pool({ max: 1 })]
  const [old, young] = [appOn(pool), appOn(held)]
  await old.records<{ n: number }>('waited').put('first', { n: 1 })
  await held.query('BEGIN')
  await young.records<{ n: number }>('waited', { indexes: ['n'] }).delete('none')
  const written = old.records<{ n: number }>('waited').put('late', { n: 2 })
  await untilWaiting(postgres, 1)
  await held.query('COMMIT')
  await written
  await Promise.all([old.close(), young.close()])
  const { rows } = await pool.query('SELECT id FROM nitrostate_entries WHERE tab = $1', ['default/waited'])
  deepStrictEqual(rows, [{ id: Buffer.from('late') }])
}

/** Without the notice, the late write would share the lock of the open one, and pass the declaration. */
async function givesWay(postgres: Postgres): Promise<string> {
  const [pool, held] = [postgres.pool(), postgres.pool({ max: 1 })]
  const outcomes: unknown[] = []
  const watched: PostgresPool = {
    async query(text, values) {
      const result = await pool.query(text, values)
      if (text.includes('yielded')) outcomes.push(...result.rows)
      return result
    },
  }
  const apps = [appOn(held), appOn(pool), appOn(watched)]
  const [slow, young, late] = apps
  await slow.records('way').put('first', { n: 1 })
  await held.query('BEGIN')
  await slow.records('way').put('slow', { n: 2 })
  const declared = young.records<{ n: number }>('way', { indexes: ['n'] }).delete('none')
  await untilWaiting(postgres, 1)
  // The notice must not lapse, however slow this machine is.
  const renew = `UPDATE nitrostate_entries SET id = (floor(extract(epoch FROM now()))::int8 + 5)::text::bytea WHERE tab = 'default/way/layout'`
  await pool.query(renew)
  const written = late.records('way').put('late', { n: 3 })
  await until('the late write has tried', () => outcomes.length > 0)
  await held.query('COMMIT')
  await Promise.all([declared, written])
  const found = await ids(young.records<{ n: number }>('way', { indexes: ['n'] }).find({ order: 'n' }))
  await Promise.all(apps.map((app) => app.close()))
  deepStrictEqual([outcomes[0], found], [{ yielded: true }, ['first', 'slow', 'late']])
  deepStrictEqual((await pool.query(`SELECT FROM nitrostate_entries WHERE tab = 'default/way/layout'`)).rows, [])
  return `${outcomes.length} attempts`
}

async function lapses(postgres: Postgres): Promise<void> {
  const pool = postgres.pool()
  const dying = appOn({
    query: (text, values) =>
      text.includes('withdrawn') ? Promise.reject(new Error('dead')) : pool.query(text, values),
  })
  const other = appOn(pool)
  await other.records('lapse').put('first', { n: 1 })
  await rejects(dying.records<{ n: number }>('lapse', { indexes: ['n'] }).delete('none'), /dead/)
  await other.records('lapse').put('second', { n: 2 })
  const { rows } = await pool.query(`SELECT FROM nitrostate_entries WHERE tab = 'default/lapse/layout'`)
  await Promise.all([dying.close(), other.close()])
  expect(rows.length === 1, 'the dead app has left no notice')
}

/** The table is locked as by CREATE INDEX: reads go on, and writes wait. */
async function timedOut(postgres: Postgres): Promise<void> {
  const [patient, hasty] = [appOn(postgres.pool()), appOn(postgres.pool({ statement_timeout: 2_000 }))]
  const blocker = postgres.pool({ max: 1 })
  await patient.records('bills').put('7', 'open')
  await blocker.query('BEGIN; LOCK nitrostate_records IN SHARE MODE')
  await rejects(
    hasty.records('bills').put('7', 'paid'),
    ({ cause }: { cause: { code: string } }) => cause.code === '57014',
  )
  // The second lock queues behind any write that still waits.
  await blocker.query('COMMIT; BEGIN; LOCK nitrostate_records IN SHARE MODE; COMMIT')
  deepStrictEqual((await patient.records('bills').get('7'))?.value, 'open')
  await Promise.all([patient.close(), hasty.close()])
}

async function arrivesLate(postgres: Postgres): Promise<void> {
  const pool = postgres.pool()
  const delayed: (() => Promise<unknown>)[] = []
  const direct = appOn(pool)
  const delaying = appOn({
    query(text, values) {
      if (!text.includes('INSERT')) return pool.query(text, values)
      delayed.push(() => pool.query(text, values))
      return Promise.reject(new Error('Query read timeout'))
    },
  })
  await direct.records('late').put('present', 'first')
  for (const id of ['present', 'absent']) {
    await rejects(delaying.records('late').put(id, 'late'), { executed: 'maybe' })
    await direct.records('late').put(id, 'newer')
    for (const arrive of delayed.splice(0)) await arrive()
    deepStrictEqual((await direct.records('late').get(id))?.value, 'newer')
  }
  await Promise.all([direct.close(), delaying.close()])
}

async function rights(postgres: Postgres): Promise<void> {
  const owner = postgres.pool()
  await owner.query('CREATE ROLE shop LOGIN; REVOKE CREATE ON SCHEMA public FROM PUBLIC')
  const app = appOn(postgres.pool({ user: 'shop' }))
  const users = app.records<{ age: number }>('users', { indexes: ['age'] })
  await rejects(users.get('ada'), { code: 'PermissionDenied', message: /nitrostate_records/ })
  await owner.query('GRANT SELECT, INSERT, UPDATE, DELETE ON nitrostate_records, nitrostate_entries TO shop')
  await users.put('ada', { age: 36 })
  deepStrictEqual(await ids(users.find({ where: { age: 36 } })), ['ada'])
  await app.close()
}
