/** Records in PostgreSQL: `postgres.js write|read PATH_OF_PG URL`. */
import { createRequire } from 'node:module'
import { createApp, postgresRecords } from 'nitrostate/service'
import type { PostgresPool } from 'nitrostate/service'
import { records } from './records.ts'

const [mode = '', driver = '', connectionString = ''] = process.argv.slice(2)
const { Pool } = createRequire(import.meta.url)(driver)
const pool: PostgresPool & { end(): Promise<void> } = new Pool({ connectionString })
const app = createApp({ namespace: 'shop', records: postgresRecords(pool) })

if (mode === 'write') await records.write(app)
else {
  await records.read(app)
  console.log('-- work goes on')
  await records.extend(app)
  await records.read(app)
}
await app.close()
await pool.end()
