/** Binds servers to TCP ports, or to Unix sockets that only this process's user may connect to. */
import { chmodSync, linkSync, lstatSync, mkdirSync, renameSync, unlinkSync } from 'node:fs'
import type { Stats } from 'node:fs'
import { connect } from 'node:net'
import type { AddressInfo, Server } from 'node:net'
import { dirname, resolve as absolute } from 'node:path'
import { hex, messageOf, NitroError, systemRandom, utf8 } from '../../base/index.ts'
import { formatAddress, isLoopback, parseAddress } from '../link/address.ts'
import type { Encryption } from '../link/encryption.ts'
import type { ListenOptions } from '../link/transport.ts'

const unixPrefix = 'unix:'
/** The limit on macOS; Linux allows four bytes more. Some Node releases silently truncate a longer path. */
const pathBytesMax = 103

/** A TCP address or the path of a Unix socket. */
export type SocketAddress = { readonly host: string; readonly port: number } | { readonly path: string }

/** Reads `host:port` or `unix:path`. Throws `InvalidArgument`. */
export function socketAddressOf(address: string): SocketAddress {
  if (!address.startsWith(unixPrefix)) return parseAddress(address)
  const path = address.slice(unixPrefix.length)
  const bytes = utf8(path).length
  if (path !== '' && bytes <= pathBytesMax && !path.includes('\0')) return { path }
  const why =
    path === ''
      ? 'has no path'
      : `has a path of ${bytes} bytes, and ${pathBytesMax} are allowed; a relative path may be shorter`
  throw new NitroError('InvalidArgument', `"${address}" ${why}`, { details: { address } })
}

/**
 * Throws `InsecureAddress` for an address that other machines can reach, unless it accepts TLS or `insecure` is set.
 */
export function mustBeSafe(
  target: SocketAddress,
  address: string,
  { insecure, encryption }: { readonly insecure?: boolean | undefined; readonly encryption?: Encryption | undefined },
): void {
  if (insecure === true || 'path' in target || isLoopback(target.host) || (encryption?.accepts() ?? 'only') !== 'only')
    return
  const message =
    `will not listen on ${address}: links are not encrypted here, so anyone who reaches this address could read and change ` +
    'everything; encrypt with --tls on, use a loopback address, or allow it with --insecure on a network you trust'
  throw new NitroError('InsecureAddress', message, { details: { address } })
}

/** Binds a server, and returns its real address. Throws `AddressInUse` or `Unavailable`. */
export async function bind(
  server: Server,
  target: SocketAddress,
  address: string,
  options: ListenOptions = {},
): Promise<string> {
  // Without this, all workers of node:cluster that ask for a free port would get the same one.
  const exclusive = options.exclusive === true || ('port' in target && target.port === 0)
  if ('host' in target) {
    await listen(server, target, address, exclusive).catch((error: NitroError) => {
      // `[::]` stands for the addresses of both families, so on a system without IPv6 it stands for those of IPv4.
      if (target.host !== '::' || (error.cause as NodeJS.ErrnoException | undefined)?.code !== 'EAFNOSUPPORT')
        throw error
      return listen(server, { ...target, host: '0.0.0.0' }, address, exclusive)
    })
    return formatAddress(target.host, (server.address() as AddressInfo).port)
  }
  const { path } = target
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
  } catch (error) {
    throw listenError(address, error)
  }
  try {
    await listen(server, target, address, exclusive)
  } catch (error) {
    if (!(await removeDead(path))) throw error
    await listen(server, target, address, exclusive)
  }
  // In a worker of node:cluster the primary creates the file, so it did not exist yet when `listen` looked for it.
  chmodSync(path, 0o600)
  // Processes with another working directory need the absolute path.
  const whole = absolute(path)
  return unixPrefix + (utf8(whole).length <= pathBytesMax ? whole : path)
}

function listen(server: Server, target: SocketAddress, address: string, exclusive: boolean): Promise<void> {
  return new Promise((resolve, reject) => {
    const failed = (error: NodeJS.ErrnoException): void => {
      const isTaken = error.code === 'EADDRINUSE'
      const details = { address }
      reject(
        isTaken
          ? new NitroError('AddressInUse', `${address} is already in use`, { details, cause: error })
          : listenError(address, error),
      )
    }
    // This listener stays: after binding, a failed accept (no file descriptors left) must not become an uncaught error.
    server.on('error', failed)
    server.listen({ ...target, exclusive }, resolve)
    // Restrict the socket file right away, before any connection is accepted.
    if ('path' in target && server.listening) chmodSync(target.path, 0o600)
  })
}

function listenError(address: string, error: unknown): NitroError {
  return new NitroError('Unavailable', `cannot listen on ${address}: ${messageOf(error)}`, {
    details: { address },
    cause: error,
  })
}

/** Removes the socket of a process that is gone. Returns whether the path is free. */
async function removeDead(path: string): Promise<boolean> {
  const before = statOf(path)
  if (before === undefined) return true
  if (!before.isSocket() || !(await isDead(path))) return false
  // Another process may have replaced the socket meanwhile. Rename it first, so that it can be checked and, if
  // necessary, restored.
  const aside = `${path}.${hex(systemRandom.bytes(4))}`
  try {
    renameSync(path, aside)
  } catch {
    return statOf(path) === undefined
  }
  const isSame = statOf(aside)?.ino === before.ino
  if (!isSame) linkSync(aside, path)
  unlinkSync(aside)
  return isSame
}

function statOf(path: string): Stats | undefined {
  return lstatSync(path, { throwIfNoEntry: false })
}

/** Whether nobody listens on a socket. */
function isDead(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ path })
    socket.once('connect', () => {
      socket.destroy()
      resolve(false)
    })
    socket.once('error', (error: NodeJS.ErrnoException) => resolve(error.code === 'ECONNREFUSED'))
  })
}
