/**
 * Warns when a server listens on a different address than the one in its cluster's member table, and suggests how to
 * fix it. It does not know whether a majority is up, so it suggests nothing that needs one.
 */
import type { Logger } from '../../base/index.ts'
import { isLoopback, isWildcard, parseAddress } from '../../net/index.ts'
import type { ServerOptions } from './options.ts'

/** `bound` is the address that the node listens on. */
export function warnOnAddressMismatch(options: ServerOptions, bound: string, logger: Logger): void {
  const { name, knownAs, advertise, listen, peers } = options
  // A node that was embedded without a port has no address.
  if (knownAs === undefined || knownAs.endsWith(':0')) return
  // An operator who configures the registered address alongside another listen address presumably forwards one to the
  // other.
  const address = advertise ?? bound
  if ([advertise ?? peers?.[name], advertise ?? listen].some((named) => named === knownAs)) return
  // The member follows such a list, and reports by itself if the move does not complete.
  if (peers?.[name] === address || mayLeadTo(knownAs, address)) return
  const isReachable = !isWildcard(parseAddress(address).host)
  const entry = `--peers ${name}=${isReachable ? address : 'HOST:PORT'},...`
  logger.warn(
    { address, knownAs },
    `the cluster knows ${name} by another address: start it with --listen ${knownAs} (behind a proxy: --advertise), ` +
      `or move it there with ${isReachable ? entry : `--advertise HOST:PORT ${entry}`}, which lists the current addresses of all members`,
  )
}

/**
 * Whether `known` might reach `address`. Host names are not resolved: they are assumed to match, unless exactly one
 * side is loopback.
 */
function mayLeadTo(known: string, address: string): boolean {
  const from = parseAddress(known)
  const to = parseAddress(address)
  if (from.port !== to.port) return false
  if (from.host === to.host || isWildcard(to.host)) return true
  return [from, to].some(({ host }) => !/^[\d.]+$|:/.test(host)) && isLoopback(from.host) === isLoopback(to.host)
}
