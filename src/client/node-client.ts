/** Configures the client for Node: the WebSocket transport, document storage in a folder, queues, and BFT agreement. */
import { systemRandom } from '../../base/index.ts'
import type { BasicLogger } from '../../base/index.ts'
import type { Program } from '../../execution/index.ts'
import { resolveHost, wsTransport } from '../../net/node.ts'
import { HostedQueues } from '../queues/index.ts'
import { loadDocuments } from '../store/index.ts'
import { cronOf } from '../sync/cron.ts'
import { Agreement } from './agree/agree.ts'
import { connectOn, startClient } from './client.ts'
import type { Client } from './client.ts'
import { DiscoveringClient } from './members.ts'
import { nameDialer } from './name-dialing.ts'
import { checkOptions } from './options.ts'
import type { ConnectOptions } from './options.ts'
import type { Platform } from './platform.ts'

export const nodePlatform: Platform = {
  transport: wsTransport,
  nameDialer({ identity, encryption, ports }) {
    // The system does not know the names of a custom transport.
    const { transport, resolve = transport ? undefined : resolveHost, random } = ports ?? {}
    const policy = identity === undefined ? encryption : undefined
    return (identity ?? encryption) && resolve && nameDialer(resolve, random ?? systemRandom, policy)
  },
  cronOf,
  loadDocuments,
  openStorage: async (path) => (await import('../disk/device.ts')).openFolder(path),
  agree: (settings) => new Agreement(settings),
  queues: (client, ports) => new HostedQueues(client, ports),
  loadVerification: async () => (await import('./verify/node.ts')).verification,
}

/**
 * Connects to a cluster through any of its nodes.
 * Throws `Unavailable`, which names each endpoint and its error, when no endpoint answered in time; the refusal itself when every
 * endpoint refused for good (`WrongCluster`, `UnsupportedVersion` ...); `AuthFailed`, `NoPasswordUser` or `InvalidAuthToken` when the
 * login is refused; `InvalidArgument`; or `signal.reason`.
 */
export async function connect<const List extends readonly Program[] = readonly []>(
  options: ConnectOptions<List, BasicLogger>,
): Promise<Client<List>> {
  const { identity, followLeader, agree, verify = false } = Object(options) as ConnectOptions<List>
  if (identity === undefined || followLeader === false || agree === true || verify !== false)
    return connectOn(nodePlatform, options)
  const settings = checkOptions(options, nodePlatform)
  return startClient(new DiscoveringClient(settings, nodePlatform, options.programs), settings)
}
