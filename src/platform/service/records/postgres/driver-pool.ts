/** The pool of `pg` for one server, with what that driver lacks: renewed certificates, optional TLS and required channel binding. */
import { checkServerIdentity, createSecureContext } from 'node:tls'
import type { ConnectionOptions } from 'node:tls'
import { messageOf } from '../../../../../base/index.ts'
import type { Logger } from '../../../../../base/index.ts'
import { isRemote } from '../../adapters/plain-text.ts'
import { refusedOption } from './errors.ts'
import type { Connection, DriverPool } from './failover.ts'
import type { PostgresSettings, TlsSettings } from './settings.ts'

export interface Driver {
  readonly Pool: new (config: object) => DriverPool
  readonly Client: new (config: object) => DriverClient
}

interface DriverClient {
  readonly connection: {
    readonly stream: { destroy(): void }
    prependListener(event: string, listener: () => void): void
  }
  readonly saslSession?: { readonly mechanism: string } | null
  connect(done: (error?: unknown) => void): void
  end(): Promise<void>
}

export function driverPool(
  driver: Driver,
  server: { readonly host: string; readonly port: number },
  { tls, needsChannelBinding, pool: config }: PostgresSettings,
  logger: Logger,
): DriverPool {
  const ssl = tls && sslOf(tls, server.host)
  /** What new connections leave out, because the server has refused it. */
  const omitted: { statement_timeout?: false; ssl?: false } = {}

  class Client extends driver.Client {
    constructor(_copy: object) {
      super({ ...config, ...server, ...(ssl && { ssl }), ...omitted })
    }

    override connect(done: (error?: unknown) => void): void {
      const bindingError = needsChannelBinding ? requireChannelBinding(this) : undefined
      const finish = (failure?: unknown): void => {
        const error = bindingError?.() ?? failure
        // `pg` leaves the socket open if it gives up a login itself, as without a password. That would keep the process from exiting.
        if (error) void this.end()
        done(error)
      }
      Promise.resolve(ssl && renew(ssl, tls, logger))
        .then(() => super.connect(finish))
        .catch(finish)
    }
  }

  const pool = new driver.Pool({ ...config, Client })
  const connect = async (): Promise<Connection> => {
    const before = { ...omitted }
    try {
      return await pool.connect()
    } catch (error) {
      const refused = refusedOption(error, tls?.isOptional === true && !isRemote(server))
      // The server may have got TLS since.
      if (refused === undefined) delete omitted.ssl
      if (refused === undefined || refused in before) throw error
      omitted[refused] = false
      return connect()
    }
  }
  return { connect, on: (event, listener) => pool.on(event, listener), end: () => pool.end() }
}

/** `pg` replaces `servername` with the host's name, and some of its versions check an IP address as "localhost". */
function sslOf({ files, verifies }: TlsSettings, host: string): ConnectionOptions {
  if (verifies === 'nothing') return { ...files, rejectUnauthorized: false }
  const name = files.servername ?? (verifies === 'name' ? host : undefined)
  return {
    ...files,
    checkServerIdentity: (_host, certificate) =>
      name === undefined ? undefined : checkServerIdentity(name, certificate),
  }
}

/** Keeps the previous files in the middle of a renewal, when one is missing or the key does not fit the certificate. */
async function renew(ssl: ConnectionOptions, { readFiles }: TlsSettings, logger: Logger): Promise<void> {
  try {
    const files = await readFiles()
    if (files?.ca === ssl.ca && files?.cert === ssl.cert && files?.key === ssl.key) return
    if ([files?.ca, files?.cert, files?.key].includes('')) throw new Error('a file is empty')
    createSecureContext(files)
    Object.assign(ssl, files)
  } catch (error) {
    logger.warn(
      { reason: messageOf(error) },
      'the TLS files for PostgreSQL are unusable, so the previous ones are used',
    )
  }
}

/** Ends any other kind of login before the password is used, and returns a function that gives the error in that case. */
function requireChannelBinding(client: DriverClient): () => Error | undefined {
  const { connection } = client
  let isProven = false
  let error: Error | undefined
  const refuse = (): void => {
    error = new Error('the login has no channel binding')
    connection.stream.destroy()
  }
  const isBound = (): boolean => client.saslSession?.mechanism === 'SCRAM-SHA-256-PLUS'
  connection.prependListener('authenticationCleartextPassword', refuse)
  connection.prependListener('authenticationMD5Password', refuse)
  connection.prependListener('authenticationSASLContinue', () => void (isBound() || refuse()))
  connection.prependListener('authenticationSASLFinal', () => void (isProven = isBound()))
  connection.prependListener('readyForQuery', () => void (isProven || refuse()))
  return () => error
}
