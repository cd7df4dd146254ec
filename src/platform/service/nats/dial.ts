/** Connects the official NATS client to the servers of an address, and explains why that fails. */
import type * as Nats from '@nats-io/transport-node'
import { NitroError, messageOf, utf8 } from '../../../../base/index.ts'
import { hostAndPort, wrongAddress } from '../adapters/address.ts'
import type { AdapterAddress, AdapterContext } from '../adapters/api.ts'
import { importPackage } from '../adapters/packages.ts'
import { fileOf, secretOf, tlsOf } from '../adapters/parameters.ts'

export type NatsModule = typeof Nats

const defaultPort = 4222

/** Checks the address and its files, and imports the client. Throws `InvalidArgument`. */
export async function loadClient(address: AdapterAddress, context: AdapterContext): Promise<NatsModule> {
  if (address.hosts.length === 0) throw wrongAddress(address, 'it needs a host, as in nats://127.0.0.1:4222')
  if (address.path !== '') throw wrongAddress(address, 'it takes no path; to keep apps apart, use ?prefix=NAME')
  const nats = await importPackage<NatsModule>('@nats-io/transport-node', `nats:// in ${address.setting}`)
  await Promise.all([authenticatorOf(nats, address, context), tlsOf(address, context)])
  return nats
}

/** Reads the files again, so that a rotated secret is found. Throws `Unavailable`, `AuthFailed`, `CertificateInvalid`. */
export async function dial(
  nats: NatsModule,
  address: AdapterAddress,
  context: AdapterContext,
): Promise<Nats.NatsConnection> {
  const [authenticator, tls] = await Promise.all([authenticatorOf(nats, address, context), tlsOf(address, context)])
  try {
    return await nats.connect({
      servers: address.hosts.map((host) => hostAndPort(host, defaultPort)),
      name: 'nitrostate',
      authenticator,
      ...(tls && { tls }),
      timeout: 5_000,
      // By default the client gives up after ten attempts, and takes minutes to notice a silent server.
      maxReconnectAttempts: -1,
      reconnectTimeWait: 250,
      pingInterval: 3_000,
    })
  } catch (error) {
    throw dialError(address, error)
  }
}

async function authenticatorOf(
  nats: NatsModule,
  address: AdapterAddress,
  context: AdapterContext,
): Promise<Nats.Authenticator[]> {
  const { user } = address
  const [password, token, creds, seed] = await Promise.all([
    secretOf(address, 'password', context),
    secretOf(address, 'token', context),
    fileOf(address, 'creds', context),
    fileOf(address, 'nkey', context),
  ])
  if ([user ?? password, token, creds, seed].filter((one) => one !== undefined).length > 1)
    throw wrongAddress(address, 'it must have only one of a user, token, creds and nkey')
  if (password !== undefined && user === undefined) throw wrongAddress(address, 'it has a password, but no user')
  // As in the other clients of NATS, a name without a password is a token.
  if (user !== undefined)
    return [password === undefined ? nats.tokenAuthenticator(user) : nats.usernamePasswordAuthenticator(user, password)]
  if (token !== undefined) return [nats.tokenAuthenticator(token)]
  try {
    const keyed = [
      ...(creds === undefined ? [] : [nats.credsAuthenticator(utf8(creds))]),
      ...(seed === undefined ? [] : [nats.nkeyAuthenticator(utf8(seed.trim()))]),
    ]
    // The client parses them only when it logs in.
    for (const authenticate of keyed) authenticate('check')
    return keyed
  } catch {
    throw wrongAddress(
      address,
      creds === undefined
        ? 'the file that nkey names has no seed of a user'
        : 'the file that creds names has no JWT and seed',
    )
  }
}

function dialError({ shown, setting }: AdapterAddress, error: unknown): NitroError {
  const { name, code } = Object(error) as { readonly name?: unknown; readonly code?: unknown }
  const reason = messageOf(error) || String(code)
  if (name === 'AuthorizationError' || name === 'UserAuthenticationExpiredError') {
    const advice = `check the user and password, token, creds or nkey in ${setting}`
    return new NitroError('AuthFailed', `${shown} has refused the login (${reason}): ${advice}`)
  }
  if (reason.includes("does not support 'tls'"))
    return new NitroError(
      'InvalidArgument',
      `${shown} does not offer TLS: turn it on there, or leave it out of ${setting}`,
    )
  if (/CERT|SIGNATURE|^ERR_(TLS|SSL|OSSL)/.test(String(code))) {
    const advice = `check ca, server-name, cert and key in ${setting}`
    return new NitroError('CertificateInvalid', `TLS with ${shown} has failed (${reason}): ${advice}`, { cause: error })
  }
  const advice = `check that NATS runs there, and the address in ${setting}`
  return new NitroError('Unavailable', `${shown} can't be reached (${reason}): ${advice}`, { cause: error })
}
