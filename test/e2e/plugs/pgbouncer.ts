/** Records behind PgBouncer: its pool modes, its refusals, and a server that becomes a standby. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createApp } from '../../../src/platform/service/index.ts'
import { ids } from '../../compliance/records/fixture.ts'
import { TestProcess, freePorts, until } from '../harness/index.ts'
import { startPostgres } from '../streams/postgres.ts'
import type { Postgres } from '../streams/postgres.ts'
import type { PartContext } from './part.ts'
import { useRecords } from './postgres-hosted.ts'

async function startBouncer(directory: string, server: Postgres, setting: string, user = 'nitro') {
  const [port] = await freePorts(1)
  const file = join(directory, `pgbouncer-${port}.ini`)
  const database = `postgres = host=127.0.0.1 port=${server.port} user=${user}`
  const listener = ['listen_addr = 127.0.0.1', `listen_port = ${port}`, 'unix_socket_dir =', 'auth_type = any']
  writeFileSync(
    file,
    ['[databases]', database, '[pgbouncer]', ...listener, 'server_login_retry = 1', setting, ''].join('\n'),
  )
  // PgBouncer refuses to run as root.
  const bouncer = new TestProcess('pgbouncer', [...(process.getuid?.() === 0 ? ['-u', 'postgres'] : []), file])
  await until('PgBouncer listens', () => bouncer.err.includes('process up'), { why: () => bouncer.err })
  return {
    host: `127.0.0.1:${port}`,
    address: `postgres://nitro@127.0.0.1:${port}/postgres`,
    async [Symbol.asyncDispose]() {
      bouncer.signal('SIGKILL')
      await bouncer.ended
    },
  }
}

export async function behindPgBouncer({ report, directory }: PartContext): Promise<void> {
  const server = await startPostgres()
  try {
    await server.pool().query('CREATE SCHEMA pooled; CREATE ROLE limited LOGIN CONNECTION LIMIT 0')
    for (const mode of ['session', 'transaction', 'statement']) {
      await report.check(`PgBouncer in the mode ${mode} needs no setting`, async () => {
        await using bouncer = await startBouncer(directory, server, `pool_mode = ${mode}`)
        await useRecords(bouncer.address)
        await useRecords(`${bouncer.address}?pgbouncer=true&schema=pooled&sslmode=prefer`)
        await assert.rejects(useRecords(`${bouncer.address}?options=-c%20work_mem%3D8MB`), /ALTER ROLE/)
      })
    }
    await report.check("PgBouncer's limit of clients is named", async () => {
      await using bouncer = await startBouncer(directory, server, 'max_client_conn = 1')
      await assert.rejects(useRecords(bouncer.address), /raise max_client_conn/)
    })
    await report.check(
      'a server that refuses PgBouncer is reported with its reason, or with where that is',
      async () => {
        await using bouncer = await startBouncer(directory, server, '', 'limited')
        const error = await useRecords(`${bouncer.address}?timeout-ms=3000`).catch((thrown) => thrown)
        assert.match(error.message, /too many connections|PgBouncer's log/)
        return error.message
      },
    )
    await report.check('no read comes from a server that has become a standby', () => switchover(directory, server))
  } finally {
    await server.close()
  }
}

async function switchover(directory: string, first: Postgres): Promise<void> {
  const second = await startPostgres({ primary: first })
  try {
    await using bouncer = await startBouncer(directory, first, 'pool_mode = transaction')
    const records = `postgres://nitro@${bouncer.host},127.0.0.1:${second.port}/postgres`
    await using getter = createApp({ records })
    await using finder = createApp({ records })
    await using writer = createApp({ records: second.urlOf('postgres') })
    const { rows } = await first.pool().query('SHOW data_directory')
    await second.pool().query('SELECT pg_promote()')
    await writer.records('logins').put('ada', 'new')
    for (const app of [getter, finder]) assert.equal(await app.records('logins').get('ada'), undefined)
    await first.stop()
    writeFileSync(join(rows[0]['data_directory'], 'standby.signal'), '')
    await first.start()
    assert.equal((await getter.records('logins').get('ada'))?.value, 'new')
    assert.deepEqual(await ids(finder.records('logins').find()), ['ada'])
  } finally {
    await second.close()
  }
}
