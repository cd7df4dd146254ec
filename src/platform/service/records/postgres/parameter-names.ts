/** The parameters of `postgres://` addresses: our own, and those of libpq, `pg` and Prisma that providers hand out. */
import { tlsParameters } from '../../adapters/parameters.ts'

/** Other names for our own parameters. */
export const aliases: Readonly<Record<string, string>> = {
  ssl: 'tls',
  sslrootcert: 'ca',
  sslcert: 'cert',
  sslkey: 'key',
  connection_limit: 'pool-size',
}

/** These tune other drivers, and change neither where records go nor how they are protected. */
const ignored = [
  'supa',
  'pool_timeout',
  'socket_timeout',
  'statement_cache_size',
  'keepalives',
  'keepalives_idle',
  'keepalives_interval',
  'keepalives_count',
]

export const postgresParameters: readonly string[] = [
  ...tlsParameters,
  'password-file',
  'pool-size',
  'timeout-ms',
  'statement-timeout',
  'sslmode',
  'sslaccept',
  'sslnegotiation',
  'uselibpqcompat',
  'channel_binding',
  'gssencmode',
  'host',
  'port',
  'user',
  'password',
  'dbname',
  'schema',
  'options',
  'application_name',
  'connect_timeout',
  'target_session_attrs',
  'pgbouncer',
  ...Object.keys(aliases),
  ...ignored,
]
