/** Clients in web pages. */
import type { Program } from '../../execution/index.ts'
import { lazyDraws, lazyStreams } from '../store/index.ts'
import { cronLater } from '../sync/index.ts'
import type { Client } from './client.ts'
import { lazyAdmin, lazyTrust } from './lazy-admin.ts'
import type { ConnectOptions } from './options.ts'
import type { Platform } from './platform.ts'
import { webPorts } from './web-ports.ts'
import { connectOn } from './whole-client.ts'

const webPlatform: Platform = {
  ...webPorts,
  admin: lazyAdmin,
  trust: lazyTrust,
  cronOf: cronLater,
  streams: lazyStreams,
  draws: lazyDraws,
  openStorage: async (name) => (await import('../documents/database/index.ts')).openDatabase(name),
}

/**
 * Connects a web page to a cluster through any of its nodes, which must list the page's origin (`--allow-origin`).
 * Throws `Unavailable`, which names each endpoint and its error, when no endpoint answered in time; the refusal itself when every
 * endpoint refused for good (`WrongCluster`, `UnsupportedVersion` ...); `AuthFailed`, `NoPasswordUser` or `InvalidAuthToken` when the
 * login is refused; `InvalidArgument`; or `signal.reason`.
 */
export function connect<const List extends readonly Program[] = readonly []>(
  options: ConnectOptions<List>,
): Promise<Client<List>> {
  return connectOn(webPlatform, options)
}
