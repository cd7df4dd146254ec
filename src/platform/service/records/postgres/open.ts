/** Makes the record store for an address such as `postgres://shop@one,two/shop`, with the optional peer `pg`. */
import { checkServerIdentity } from 'node:tls'
import type { ConnectionOptions } from 'node:tls'
import { hostAndPort, wrongAddress } from '../../adapters/address.ts'
import type { AdapterAddress, AdapterContext } from '../../adapters/api.ts'
import { importPackage } from '../../adapters/packages.ts'
import { numberOf, secretOf, switchOf, tlsOf } from '../../adapters/parameters.ts'
import type { RecordStore } from '../store.ts'
import { FailoverPool } from './failover.ts'
import type { DriverPool } from './failover.ts'
import { postgresRecords } from './store.ts'

const defaultPort = 5432
/** How much longer than the server the client waits, so that the server's own timeout comes first. */
const answerMarginMs = 5_000

/** Older versions of `pg` have only a default export. */
interface Driver {
  readonly default: { readonly Pool: new (config: object) => DriverPool; readonly Client: DriverClientClass }
}

type DriverClientClass = new (config: object) => {
  connect(done: (error?: unknown) => void): void
  end(): Promise<void>
}

/** `pg` leaves the socket open if it gives up a login itself, as without a password. That would keep the process from exiting. */
function endingAfterFailedLogin(Client: DriverClientClass): DriverClientClass {
  return class extends Client {
    override connect(done: (error?: unknown) => void): void {
      super.connect((error) => {
        if (error) void this.end()
        done(error)
      })
    }
  }
}

/** Connects once, so that a wrong address or a refused login stops the start. */
export async function openPostgres(address: AdapterAddress, context: AdapterContext): Promise<RecordStore> {
  if (address.hosts.length === 0)
    throw wrongAddress(address, 'it needs a host, as in postgres://user:password@host:5432/database')
  const config = await poolConfigOf(address, context)
  const driver = (await importPackage<Driver>('pg', `${address.scheme}://`)).default
  const Client = endingAfterFailedLogin(driver.Client)
  const servers = address.hosts.map((one) => ({
    name: hostAndPort(one, defaultPort),
    pool: new driver.Pool({ ...config, Client, host: one.host, port: one.port ?? defaultPort }),
  }))
  const pool = new FailoverPool(servers, address)
  try {
    await pool.query('SELECT 1')
  } catch (error) {
    await pool.end()
    throw error
  }
  return { ...postgresRecords(pool), close: () => pool.end() }
}

/** What the address leaves out, `pg` takes from variables such as `PGUSER` and `PGPASSWORD`. */
async function poolConfigOf(address: AdapterAddress, context: AdapterContext): Promise<object> {
  const timeoutMs = numberOf(address, 'timeout-ms', 1, 3_600_000) ?? 10_000
  const password = (): Promise<string | undefined> => secretOf(address, 'password', context)
  return {
    user: address.user,
    password: (await password()) === undefined ? undefined : password,
    database: address.path === '' ? undefined : address.path,
    ssl: await sslOf(address, context),
    max: numberOf(address, 'pool-size', 1, 1_000) ?? 10,
    connectionTimeoutMillis: timeoutMs,
    statement_timeout: switchOf(address, 'statement-timeout') === false ? undefined : timeoutMs,
    query_timeout: timeoutMs + answerMarginMs,
    fallback_application_name: 'nitrostate',
    allowExitOnIdle: true,
  }
}

/** The addresses that providers hand out have `sslmode`. As in `pg`, `require` verifies the certificate, too. */
const sslModes: ReadonlyMap<string, string> = new Map([
  ['disable', 'false'],
  ['require', 'true'],
  ['verify-full', 'true'],
])

/** Undefined if the address does not say, so that `PGSSLMODE` holds. */
async function sslOf(address: AdapterAddress, context: AdapterContext): Promise<ConnectionOptions | false | undefined> {
  const parameters = new Map(address.parameters)
  const mode = parameters.get('sslmode')
  if (mode !== undefined) {
    const tls = sslModes.get(mode)
    if (tls === undefined) throw wrongAddress(address, `sslmode must be one of ${[...sslModes.keys()].join(', ')}`)
    if (parameters.has('tls')) throw wrongAddress(address, 'it has both tls and sslmode; leave out one')
    parameters.set('tls', tls)
  }
  const files = await tlsOf({ ...address, parameters }, context)
  if (files === undefined) return parameters.has('tls') ? false : undefined
  const { servername } = files
  if (servername === undefined) return { ...files }
  // `pg` replaces `servername` with the host's name.
  return { ...files, checkServerIdentity: (_host, certificate) => checkServerIdentity(servername, certificate) }
}
