/** Makes the record store for an address such as `postgres://shop@one,two/shop`, with the optional peer `pg`. */
import { hostAndPort } from '../../adapters/address.ts'
import type { AdapterAddress, AdapterContext } from '../../adapters/api.ts'
import { importPackage } from '../../adapters/packages.ts'
import type { RecordStore } from '../store.ts'
import { driverPool } from './driver-pool.ts'
import type { Driver } from './driver-pool.ts'
import { toNitroError } from './errors.ts'
import { FailoverPool } from './failover.ts'
import { settingsOf } from './settings.ts'
import { inSchema, onPrimary } from './statements.ts'
import { recordsOn } from './store.ts'
import type { PostgresPool } from './store.ts'

const defaultPort = 5432

/** Connects once, so that a wrong address or a refused login stops the start. */
export async function openPostgres(address: AdapterAddress, context: AdapterContext): Promise<RecordStore> {
  const settings = await settingsOf(address, context)
  // Older versions of `pg` have only a default export.
  const driver = (await importPackage<{ readonly default: Driver }>('pg', `${address.scheme}://`)).default
  const servers = settings.hosts.map((one) => ({
    name: hostAndPort(one, defaultPort),
    pool: driverPool(driver, { host: one.host, port: one.port ?? defaultPort }, settings, context.logger),
  }))
  const pool = new FailoverPool(servers, address)
  try {
    await pool.query('SELECT 1')
  } catch (error) {
    await pool.end()
    throw toNitroError(error, 'no')
  }
  const query: PostgresPool['query'] = (text, values) => pool.query(inSchema(text, settings.schema), values)
  return { ...recordsOn({ query }, onPrimary), close: () => pool.end() }
}
