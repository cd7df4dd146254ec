/** Starts a temporary PostgreSQL server for tests, in an empty folder and on a free local port. */
import { spawn, spawnSync } from 'node:child_process'
import { chownSync, existsSync, mkdtempSync, readdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import type { PostgresPool } from '../../../src/platform/service/index.ts'
import { atExit, expect, freePorts, until } from '../harness/index.ts'

const debian = '/usr/lib/postgresql'
const superuser = 'nitro'

const require = createRequire(import.meta.url)

/** The part of the package `pg` that is used here. It ships no types. */
interface Pool extends PostgresPool {
  on(event: 'error', listener: () => void): Pool
  end(): Promise<void>
}

interface PoolConfig {
  readonly user?: string
  /** The maximum number of connections. */
  readonly max?: number
  /** As on the command line of the server. */
  readonly options?: string
  readonly statement_timeout?: number
}

export interface Postgres {
  readonly port: number
  /** A pool that ends with the server. */
  pool(config?: PoolConfig): Pool
  /** The connection string of a database, for other processes. */
  urlOf(database: string): string
  /** Stops the server at once, and leaves the pools open. */
  stop(): Promise<void>
  /** Starts the server again after `stop`, on the same port. */
  start(): Promise<void>
  close(): Promise<void>
}

/** The folder of `initdb` and `postgres`; undefined if PostgreSQL is not installed. */
export function findPostgres(): string | undefined {
  const told = spawnSync('pg_config', ['--bindir'], { encoding: 'utf8' })
  const versions = existsSync(debian) ? readdirSync(debian).toSorted((a, b) => Number(b) - Number(a)) : []
  const folders = [
    ...(process.env['PATH'] ?? '').split(delimiter),
    ...(told.status === 0 ? [told.stdout.trim()] : []),
    ...versions.map((version) => join(debian, version, 'bin')),
  ]
  return folders.find((folder) => ['initdb', 'postgres'].every((name) => existsSync(join(folder, name))))
}

/** PostgreSQL refuses to run as root. */
function account(): { readonly uid: number; readonly gid: number } | undefined {
  if (process.getuid?.() !== 0) return undefined
  const numberOf = (option: string): number => {
    const { status, stdout } = spawnSync('id', [option, 'postgres'], { encoding: 'utf8' })
    expect(status === 0, 'root needs the user postgres to run PostgreSQL')
    return Number(stdout)
  }
  return { uid: numberOf('-u'), gid: numberOf('-g') }
}

interface PostgresOptions {
  /** Makes the server a standby of this one. */
  readonly primary?: Postgres
  /** The contents of files in the data directory, such as `pg_hba.conf`. */
  readonly files?: Readonly<Record<string, string>>
}

/** Starts a server, and resolves when it answers. */
export async function startPostgres({ primary, files = {} }: PostgresOptions = {}): Promise<Postgres> {
  const { Pool } = require('pg') as { readonly Pool: new (config: object) => Pool }
  const folder = findPostgres()
  expect(folder !== undefined, 'there is no initdb: is postgresql installed?')
  const as = account()
  // Not in the script's directory, which no other user may enter.
  const data = mkdtempSync(join(tmpdir(), 'nitrostate-postgres-'))
  const remove = atExit(() => rmSync(data, { recursive: true, force: true, maxRetries: 5 }))
  if (as !== undefined) chownSync(data, as.uid, as.gid)
  const options = { ...as, cwd: data, env: { PATH: process.env['PATH'], LC_ALL: 'C' } }
  const [program, ...making] =
    primary === undefined
      ? ['initdb', '--auth=trust', '--encoding=UTF8']
      : ['pg_basebackup', '-h', '127.0.0.1', '-p', String(primary.port), '--write-recovery-conf', '--checkpoint=fast']
  const common = ['-D', data, '-U', superuser, '--no-sync']
  // PATH may have links to only some of the programs.
  const installed = dirname(realpathSync(join(folder, 'initdb')))
  const made = spawnSync(join(installed, program), [...common, ...making], { ...options, encoding: 'utf8' })
  expect(made.status === 0, `${program}: ${made.error?.message ?? made.stderr}`)
  for (const [name, content] of Object.entries(files)) {
    writeFileSync(join(data, name), content, { mode: 0o600 })
    if (as !== undefined) chownSync(join(data, name), as.uid, as.gid)
  }

  const [port = 0] = await freePorts(1)
  const serving = ['-D', data, '-h', '127.0.0.1', '-p', String(port), '-c', 'unix_socket_directories=']
  let stop = (): Promise<unknown> => Promise.resolve()
  const pools: Pool[] = []
  const postgres: Postgres = {
    port,
    pool(config) {
      const pool = new Pool({ host: '127.0.0.1', port, user: superuser, database: 'postgres', ssl: false, ...config })
      // Connections that are idle break when the server ends.
      pools.push(pool.on('error', () => undefined))
      return pool
    },
    urlOf: (database) => `postgres://${superuser}@127.0.0.1:${port}/${database}?sslmode=disable`,
    async stop() {
      await stop()
    },
    async start() {
      const server = spawn(join(folder, 'postgres'), serving, { ...options, stdio: ['ignore', 'ignore', 'pipe'] })
      let log = ''
      server.stderr.setEncoding('utf8').on('data', (text: string) => (log = (log + text).slice(-4_000)))
      const ended = new Promise((resolve) => server.once('close', resolve))
      // On SIGQUIT, PostgreSQL also stops its child processes, and writes no checkpoint.
      const end = atExit(() => void server.kill('SIGQUIT'))
      stop = () => (end(), ended)
      const first = postgres.pool({ max: 1 })
      await until('PostgreSQL answers', () => first.query('SELECT 1'), { why: () => log })
    },
    async close() {
      await Promise.all(pools.map((pool) => pool.end()))
      await postgres.stop()
      remove()
    },
  }
  await postgres.start()
  return postgres
}
