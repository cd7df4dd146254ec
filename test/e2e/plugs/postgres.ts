/** Records on a PostgreSQL primary with TLS, passwords and a synchronous standby. */
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { testRecords } from '../../../src/platform/service/conformance/index.ts'
import { createApp, postgresRecords } from '../../../src/platform/service/index.ts'
import { expect, freePorts, root, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { findPostgres, startPostgres } from '../streams/postgres.ts'
import type { Postgres } from '../streams/postgres.ts'
import type { Part, PartContext } from './part.ts'
import { behindPgBouncer } from './pgbouncer.ts'
import { providerAddresses, removals, renewedCertificates, serverRefusals, wrongClocks } from './postgres-hosted.ts'

const password = 'ses@me/:'
const login = `shop:${encodeURIComponent(password)}`

export const postgres: Part = {
  // Debian keeps PostgreSQL's programs outside PATH.
  programs: [...(findPostgres() === undefined ? ['initdb'] : []), 'openssl', 'pgbouncer'],
  source: 'Debian has the packages postgresql, openssl and pgbouncer, which is in /usr/sbin.',
  async run(context) {
    const { report, directory } = context
    const primary = await startPostgres({ files: serverFiles(directory) })
    try {
      const admin = primary.pool()
      report.note(`PostgreSQL ${(await admin.query('SHOW server_version')).rows[0]['server_version']}`)
      await admin.query(`CREATE ROLE shop LOGIN PASSWORD '${password}'`)
      await admin.query('CREATE DATABASE shop OWNER shop')
      await conformance(report, primary)
      await addresses(context, primary)
      await providerAddresses(context, primary, `postgres://${login}@127.0.0.1:${primary.port}/shop`)
      await serverRefusals(context, primary)
      await report.check('renewed certificates are used, and half written ones are not', () =>
        renewedCertificates(directory, primary, () => serverFiles(directory)),
      )
      await removals(context, primary)
      await wrongClocks(context, primary)
      await behindPgBouncer(context)
      await underLoad(context, primary)
    } finally {
      await primary.close()
    }
  },
}

/** Only the superuser of the tests may come without TLS and a password. */
function serverFiles(cwd: string): Record<string, string> {
  const subject = '-subj /CN=db -addext subjectAltName=IP:127.0.0.1,DNS:db.test'
  const key = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout server.key'
  execFileSync('openssl', `req -x509 ${key} ${subject} -days 2 -out ca.crt`.split(' '), { cwd, stdio: 'pipe' })
  const rules = [
    'host all nitro all trust',
    'host replication nitro all trust',
    'hostssl all db all cert',
    'hostssl all all all scram-sha-256',
  ]
  return {
    'server.crt': readFileSync(join(cwd, 'ca.crt'), 'utf8'),
    'server.key': readFileSync(join(cwd, 'server.key'), 'utf8'),
    'postgresql.auto.conf': "ssl = on\nssl_ca_file = 'server.crt'\n",
    'pg_hba.conf': `${rules.join('\n')}\n`,
  }
}

/** Runs as a user who may take no advisory lock. The stricter levels give real serialization failures. */
async function conformance(report: Report, primary: Postgres): Promise<void> {
  await primary.pool().query(`
    CREATE ROLE plain LOGIN PASSWORD 'plain';
    GRANT CREATE ON SCHEMA public TO plain;
    DO $$ DECLARE name regprocedure; BEGIN
      FOR name IN SELECT oid FROM pg_proc WHERE proname LIKE '%advisory%' LOOP
        EXECUTE format('REVOKE EXECUTE ON FUNCTION %s FROM PUBLIC', name);
      END LOOP;
    END $$`)
  for (const level of ['read committed', 'repeatable read', 'serializable']) {
    await report.check(`the conformance suite passes without advisory locks, at ${level}`, async () => {
      const options = `-c default_transaction_isolation=${level.replace(' ', '\\ ')} -c role=plain`
      const pool = primary.pool({ options })
      await assert.rejects(pool.query('SELECT pg_advisory_xact_lock(1)'), { code: '42501' })
      let failures = 0
      const query = (text: string, values?: unknown[]) =>
        pool.query(text, values).catch((error) => {
          if (error.code === '40001') failures++
          throw error
        })
      const tests = new Map<string, () => Promise<void>>()
      testRecords(
        (name, run) => tests.set(name, run),
        () => postgresRecords({ query }),
      )
      for (const [name, run] of tests) await run().catch((error) => assert.fail(`${name}: ${error.stack}`))
      return `${tests.size} tests, ${failures} serialization failures`
    })
  }
}

async function addresses({ report, directory, examples }: PartContext, primary: Postgres): Promise<void> {
  const host = `127.0.0.1:${primary.port}`
  const ca = `ca=${encodeURIComponent(join(directory, 'ca.crt'))}`
  const [unused] = await freePorts(1)
  const apps = examples({})
  const refusals: Record<string, [string, RegExp]> = {
    'a wrong port': [
      `${login}@127.0.0.1:${unused}/shop?${ca}`,
      /ECONNREFUSED.*NITROSTATE_APP_RECORDS has its host and port/,
    ],
    'a wrong password': [`${login}x@${host}/shop?${ca}`, /refused the login.*Check the user and password/],
    'a missing password': [`shop@${host}/shop?${ca}`, /refused the login.*Check the user and password/],
    'plain text': [`${login}@${host}/shop`, /no encryption.*requires tls=true/],
    'a wrong database': [`${login}@${host}/shpo?${ca}`, /"shpo" does not exist.*Create the database/],
    'an unknown authority': [`${login}@${host}/shop?sslmode=require`, /self-signed certificate.*Check tls, ca/],
    "another server's name": [`${login}@${host}/shop?${ca}&server-name=other.test`, /altnames.*Check tls, ca/],
  }
  for (const [what, [address, expected]] of Object.entries(refusals)) {
    await report.check(`${what} stops the start with advice, and without the password`, async () => {
      const told = await apps.refusal('stock', { NITROSTATE_APP_RECORDS: `postgres://${address}`, PGPASSWORD: '' })
      assert.match(told, expected)
      assert.doesNotMatch(told, /ses(?:@|%40)me/)
    })
  }
  await report.check('a process exits after a start that has failed for want of a password', () => {
    const program = `import { createApp } from 'nitrostate/service'
      const app = createApp({ records: 'postgres://shop@${host}/shop?${ca}' })
      await app.start().catch((error) => (console.log(error.code), app.close()))`
    // After a minute, the server would end the login itself.
    const options = { cwd: root, env: {}, timeout: 45_000, encoding: 'utf8' } as const
    const { status, stdout } = spawnSync(process.execPath, ['--input-type=module', '-e', program], options)
    assert.deepEqual([status, stdout], [0, 'PermissionDenied\n'])
    return Promise.resolve()
  })
  await report.check('without the package pg, the error says how to install it', async () => {
    // Node looks for this one package in a directory that has none.
    const hooks = `export const resolve = (name, context, next) =>
      next(name, name === 'pg' ? { ...context, parentURL: import.meta.url } : context)`
    writeFileSync(join(directory, 'hooks.mjs'), hooks)
    const preload = join(directory, 'without-pg.mjs')
    writeFileSync(preload, `import { register } from 'node:module'; register('./hooks.mjs', import.meta.url)`)
    const variables = {
      NITROSTATE_APP_RECORDS: `postgres://${login}@${host}/shop?${ca}`,
      NODE_OPTIONS: `--import=${pathToFileURL(preload).href}`,
    }
    assert.match(await apps.refusal('stock', variables), /needs the package "pg": run "npm install pg"/)
  })
  await report.check('a rotated password is read from its file, and close ends the connections', async () => {
    const admin = primary.pool()
    const file = join(directory, 'password')
    const setPassword = async (text: string) => {
      await admin.query(`ALTER ROLE shop PASSWORD '${text}'`)
      writeFileSync(file, `${text}\n`)
    }
    const sessions = `FROM pg_stat_activity WHERE usename = 'shop'`
    const untilNoSession = () =>
      until('no session is left', async () => (await admin.query(`SELECT ${sessions}`)).rows.length === 0)
    await setPassword('first')
    const parameters = `${ca}&server-name=db.test&password-file=${encodeURIComponent(file)}`
    const app = createApp({ records: `postgresql://shop@${host}/shop?${parameters}` })
    try {
      await app.records<number>('numbers').put('a', 1)
    } finally {
      await setPassword(password)
    }
    await admin.query(`SELECT pg_terminate_backend(pid) ${sessions}`)
    await untilNoSession()
    await until('the record is read again', async () => (await app.records<number>('numbers').get('a'))?.value === 1)
    await app.close()
    await untilNoSession()
  })
}

async function underLoad({ report, directory, cluster, examples }: PartContext, primary: Postgres): Promise<void> {
  const standby = await startPostgres({ primary })
  try {
    const admin = primary.pool()
    await admin.query(`ALTER SYSTEM SET synchronous_standby_names = '*'`)
    await admin.query('SELECT pg_reload_conf()')
    const synchronous = `SELECT FROM pg_stat_replication WHERE sync_state = 'sync'`
    await until('the standby is synchronous', async () => (await admin.query(synchronous)).rows.length === 1)
    const addressOf = (...servers: Postgres[]) =>
      `postgres://${login}@${servers.map(({ port }) => `127.0.0.1:${port}`).join()}/shop?ca=${encodeURIComponent(join(directory, 'ca.crt'))}`
    const apps = examples(await cluster())
    await report.check('a standby alone is refused', async () => {
      assert.match(await apps.refusal('stock', { NITROSTATE_APP_RECORDS: addressOf(standby) }), /it is a standby/)
    })
    const variables = { NITROSTATE_APP_RECORDS: addressOf(standby, primary) }
    const stocks = await Promise.all([apps.start('stock', variables), apps.start('stock', variables)])
    const load = await apps.load(['records'])
    const crash = async () => {
      const before = (await load.report()).failures.length
      await primary.stop()
      await until('a call fails', async () => (await load.report()).failures.length > before)
    }
    await report.check('calls recover after the primary crashes and restarts', async () => {
      await crash()
      await primary.start()
      await load.goesOn()
    })
    await report.check('calls move to the standby once it is promoted', async () => {
      await crash()
      await standby.pool().query('SELECT pg_promote()')
      await load.goesOn()
    })
    await report.check('no acknowledged record is lost', () => apps.expectEveryRecord(load))
    await report.check('the services have run throughout, and have logged why calls failed', async () => {
      expect(
        stocks.every(({ running }) => running),
        stocks.map(({ told }) => told).join('\n'),
      )
      const { failures } = await load.report()
      const told = stocks.map((stock) => stock.told).join('\n')
      assert.match(told, /ECONNREFUSED/)
      assert.doesNotMatch(told, /ses(?:@|%40)me/)
      return `${failures.length} failed calls`
    })
  } finally {
    await standby.close()
  }
}
