/** Keeps an adapter from sending logins and data to another machine in plain text, unless its address asks for that. */
import { isLoopback } from '../../../../net/index.ts'
import { wrongAddress } from './address.ts'
import type { AdapterAddress, AdapterHost } from './api.ts'
import { tlsParameters } from './parameters.ts'

/** Whether a host is neither loopback nor the directory of a Unix socket. */
export function isRemote({ host }: AdapterHost): boolean {
  return !isLoopback(host) && !host.startsWith('/')
}

/** Returns the first host beyond this machine, if the address neither switches TLS on nor off. */
export function unprotectedHost({ hosts, parameters }: AdapterAddress): string | undefined {
  return tlsParameters.some((name) => parameters.has(name)) ? undefined : hosts.find(isRemote)?.host
}

/** Throws `InvalidArgument` if there is such a host. The error names the parameters for TLS and for plain text. */
export function requireTlsChoice(address: AdapterAddress, [on, off] = ['tls=true', 'tls=false']): void {
  const host = unprotectedHost(address)
  if (host === undefined) return
  const advice = `add ${on}, or ${off} if the network is private`
  throw wrongAddress(address, `it would send logins and data to ${host} in plain text; ${advice}`)
}
