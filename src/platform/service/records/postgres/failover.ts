/**
 * A pool over several PostgreSQL servers, which `pg` does not offer. It stays with one server while that works, and
 * never uses a standby, whose reads would be stale. Only a read that a standby has refused is sent to another server.
 */
import { NitroError } from '../../../../../base/index.ts'
import type { AdapterAddress } from '../../adapters/api.ts'
import { cockroachSetting, isFromStandby, poolerAdvice, poolerWait, reasonOf, stateOf } from './errors.ts'
import { standbyReason } from './statements.ts'
import type { PostgresPool } from './store.ts'

/** The part of a client of `pg` that is used here. */
export interface Connection extends PostgresPool {
  on(event: 'error', listener: () => void): unknown
  release(destroy: boolean): void
}

/** The part of a `Pool` of `pg` that is used here. */
export interface DriverPool {
  on(event: 'error', listener: () => void): unknown
  connect(): Promise<Connection>
  end(): Promise<void>
}

interface Server {
  readonly name: string
  readonly pool: DriverPool
}

type Origin = Pick<AdapterAddress, 'shown' | 'setting'>

/** These SQLSTATEs blame the statement, not the server: constraints, rollbacks, names and rights, and a timeout. */
const statementFaults = /^(?:23...|40...|42...|57014)$/

/** `pg` ends the process if a connection breaks and nobody listens. Queries fail with the same error. */
const ignore = (): void => undefined

export class FailoverPool implements PostgresPool {
  private readonly servers: readonly Server[]
  private readonly origin: Origin
  private readonly prepared = new WeakSet<Connection>()
  /** The index of the server to try first. */
  private preferred = 0

  constructor(servers: readonly Server[], origin: Origin) {
    this.servers = servers
    this.origin = origin
    for (const { pool } of servers) pool.on('error', ignore)
  }

  /** Throws a `NitroError` if no server takes the statement, and otherwise the errors of the driver. */
  async query(text: string, values?: unknown[]): Promise<{ readonly rows: readonly unknown[] }> {
    const all = [...this.servers.entries()]
    const failures: Failure[] = []
    for (const [at, { name, pool }] of [...all.slice(this.preferred), ...all.slice(0, this.preferred)]) {
      const connection = await this.connect(pool).catch((error: unknown) => void failures.push({ name, error }))
      if (connection === undefined) continue
      if (failures.length > 0) this.preferred = at
      try {
        return await this.send(connection, at, text, values)
      } catch (error) {
        if (!isFromStandby(error)) throw error
        failures.push({ name, error: new Error(standbyReason) })
      }
    }
    throw noServer(this.origin, failures)
  }

  private async send(
    connection: Connection,
    at: number,
    text: string,
    values?: unknown[],
  ): ReturnType<Connection['query']> {
    let isBroken = false
    try {
      return await connection.query(text, values)
    } catch (error) {
      isBroken = !statementFaults.test(stateOf(error))
      if (isBroken && this.preferred === at) this.preferred = (at + 1) % this.servers.length
      throw error
    } finally {
      connection.release(isBroken)
    }
  }

  async end(): Promise<void> {
    await Promise.all(this.servers.map(({ pool }) => pool.end()))
  }

  private async connect(pool: DriverPool): Promise<Connection> {
    const connection = await pool.connect()
    if (this.prepared.has(connection)) return connection
    connection.on('error', ignore)
    try {
      const { rows } = await connection.query('SELECT pg_is_in_recovery() AS standby, version() AS version')
      const { standby, version } = rows[0] as { readonly standby: boolean; readonly version: string }
      if (standby) throw new Error(standbyReason)
      if (version.startsWith('CockroachDB')) await connection.query(`SET ${cockroachSetting} = true`)
    } catch (error) {
      connection.release(true)
      throw error
    }
    this.prepared.add(connection)
    return connection
  }
}

interface Failure {
  readonly name: string
  readonly error: unknown
}

/** The driver has a message of its own if there is no password, and PgBouncer gives all its refusals the same SQLSTATE. */
function isRefusedLogin({ error }: Failure): boolean {
  return /^(?:28...|42501)$/.test(stateOf(error)) || /password must be|authentication failed/.test(reasonOf(error))
}

function noServer({ shown, setting }: Origin, failures: readonly Failure[]): NitroError {
  const reasons = failures.map(({ name, error }) => `${name}: ${reasonOf(error)}`).join('; ')
  const refusal = failures.find(isRefusedLogin)
  if (refusal !== undefined) {
    const advice =
      stateOf(refusal.error) === '42501'
        ? 'Grant the user that permission'
        : `Check the user and password in ${setting}, and whether the server requires tls=true`
    return new NitroError('PermissionDenied', `${shown} refused the login (${reasons}). ${advice}`, {
      cause: refusal.error,
    })
  }
  const message = `${shown} can't be used (${reasons}). ${adviceOn(failures, reasons, setting)}`
  return new NitroError('Unavailable', message, { cause: failures[0]?.error })
}

function adviceOn(failures: readonly Failure[], reasons: string, setting: string): string {
  const states = new Set(failures.map(({ error }) => stateOf(error)))
  if (states.has('3D000')) return `Create the database, or correct its name in ${setting}`
  if (reasons.includes('no such database')) return `Add the database to PgBouncer, or correct its name in ${setting}`
  if (reasons.includes('max_client_conn')) return `Lower pool-size in ${setting}, or raise max_client_conn of PgBouncer`
  if (states.has('53300') || /too many (?:clients|connections)|max client/i.test(reasons))
    return `Lower pool-size in ${setting}, or raise the server's max_connections or the user's connection limit`
  if (reasons.includes('timeout exceeded when trying to connect'))
    return `All connections are busy: send fewer requests at once, or raise pool-size or timeout-ms in ${setting}`
  if (reasons.includes('unsupported startup parameter'))
    return `PgBouncer does not pass that on: set it with ALTER ROLE, and take options out of ${setting} and PGOPTIONS`
  if (poolerWait.test(reasons)) return poolerAdvice
  if (reasons.includes('channel binding'))
    return `That needs TLS, SCRAM and a recent pg, and PgBouncer may lack it. Otherwise use channel_binding=prefer in ${setting}`
  if (/self.signed|unable to (?:get|verify)/.test(reasons))
    return `Check tls, ca and server-name in ${setting}: ca names the file of your provider's authority. If it has none, sslmode=no-verify encrypts without checking the server`
  if (reasons.includes('does not support SSL'))
    return `Turn TLS on there, or use sslmode=disable in ${setting} if the network is private`
  if (/certificate|SSL/.test(reasons)) return `Check tls, ca and server-name in ${setting}`
  return `Check that the primary server runs, and that ${setting} has its host and port`
}
