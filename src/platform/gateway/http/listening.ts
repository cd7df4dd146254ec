/**
 * Opens a gateway's listening port: checks that the address is safe to expose, sets up TLS, and handles a port that is
 * in use.
 */
import { NitroError, isNitroError } from '../../../../base/index.ts'
import { formatAddress, isLoopback, parseAddress } from '../../../../net/index.ts'
import type { Credentials, Encryption, Listener, ListenerCredentials, Transport } from '../../../../net/index.ts'
import { pause } from '../../../waiting/index.ts'
import type { GatewayPorts } from './catalog/ports.ts'

/** A certificate that browsers trust, with its private key. */
export interface Certificate extends Credentials, Pick<ListenerCredentials, 'alternative'> {
  /** Whether the certificate is valid for this host name. */
  covers(host: string): boolean
}

/** Returns the current certificate for a host name, or the default one if there is no name or no certificate for it. */
export type Certificates = (host?: string) => Certificate

/** What is done if the port is in use: `wait` until it is free, take an `other` one, or `fail`. */
export type IfInUse = 'fail' | 'wait' | 'other'

const retryMs = 1_000

/**
 * Throws `InsecureAddress` for a non-loopback address unless its traffic is encrypted and the gateway has an identity,
 * without which callers are not authenticated.
 */
export function requireSecureAddress(
  address: string,
  { isEncrypted, hasIdentity }: { readonly isEncrypted: boolean; readonly hasIdentity: boolean },
  danger = 'call every service',
): void {
  if (isLoopback(parseAddress(address).host) || (isEncrypted && hasIdentity)) return
  const why = hasIdentity
    ? 'logins and calls would travel in plain text; give --cert-file and --key-file, --cert-dir, or --insecure behind a proxy that encrypts'
    : `the gateway has no identity, so everybody could ${danger}; on a member, ` +
      '"nitrostate invite --service nitro/gateway" prints an invite for --invite'
  throw new NitroError('InsecureAddress', `will not listen on ${address}: ${why}`, { details: { address } })
}

/** Returns TLS settings that present the current certificate of each host. On loopback, plain text is accepted too. */
export function encryptionOf(address: string, certificate: Certificates): Encryption {
  const plain = isLoopback(parseAddress(address).host) ? 'also' : 'never'
  // The listener keeps a TLS context for as long as it is given the same object.
  const credentials = new WeakMap<Certificate, ListenerCredentials>()
  const named = (host?: string): ListenerCredentials => {
    const current = certificate(host)
    const { key, certificates, alternative } = current
    const shown = credentials.get(current) ?? { key, certificates, alternative, authorities: [] }
    credentials.set(current, shown)
    return shown
  }
  return { accepts: () => plain, dials: () => 'never', listener: named, named, isPublic: true }
}

interface ListenOptions {
  readonly address: string
  readonly ifInUse: IfInUse
  readonly signal: AbortSignal
  /** Whose port it is, for the log. */
  readonly of?: 'gateway' | 'dashboard'
}

/** Throws `AddressInUse`, `Unavailable`, or the reason of the signal. */
export async function listenOn(
  { scheduler, logger }: Pick<GatewayPorts, 'scheduler' | 'logger'>,
  transport: Transport,
  { address, ifInUse, signal, of = 'gateway' }: ListenOptions,
): Promise<Listener> {
  const listen = (at: string): Promise<Listener> => transport.listen(at, (link) => link.close())
  for (let hasWarned = false; ; hasWarned = true) {
    signal.throwIfAborted()
    try {
      return await listen(address)
    } catch (error) {
      if (!isNitroError(error, 'AddressInUse') || ifInUse === 'fail') throw error
      if (ifInUse === 'other') return listen(formatAddress(parseAddress(address).host, 0))
      if (!hasWarned) logger.warn({ address }, `the port of the ${of} is in use; it goes on trying`)
      await pause(scheduler, retryMs, signal)
    }
  }
}
