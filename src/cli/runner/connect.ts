/**
 * Connects a runner or gateway process to its cluster: chooses the identity and endpoints, redeems an invite if needed,
 * and retries. The default login of the user who starts the process is ignored.
 */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { NitroError, isNitroError, messageOf } from '../../../base/index.ts'
import type { Logger } from '../../../base/index.ts'
import { formatAddress, isLoopback, parseAddress, withRoute } from '../../../net/index.ts'
import type { Route } from '../../../net/index.ts'
import { wsTransport } from '../../../net/node.ts'
import { enter } from '../../client/index.ts'
import type { Client, Identity } from '../../client/index.ts'
import { connect, openIdentity } from '../../client/environment/index.ts'
import { decodeInvite, nodeCertificates, readIdentityFile, writeIdentityFile } from '../../identity/index.ts'
import { homePath, readInvite } from '../../server/index.ts'
import { defaultEndpoints, environmentEndpoints } from '../arguments.ts'
import type { CliContext } from '../context.ts'

export interface ConnectFlags {
  readonly endpoints?: readonly string[]
  readonly identity?: string
  readonly invite?: string | undefined
  /** Set only for the dashboard of a node that is reached through its socket. */
  readonly route?: Route | undefined
}

interface ConnectContext {
  readonly who: 'runner' | 'gateway'
  /** Where the identity is stored if no file is specified. With neither, it is kept only in memory. */
  readonly directory?: string
  readonly logger: Logger
  readonly signal: AbortSignal
}

export interface ClusterConnection {
  readonly client: Client
  readonly endpoints: readonly string[]
  /** The identity that the client uses. */
  readonly identity: Identity | undefined
}

const inviteHint = (who: string): string =>
  `give --invite what "nitrostate invite --service nitro/${who}" prints on a member`
const retryMs = 250
const connectTimeoutMs = 2_000

/**
 * Retries while the cluster is unavailable, so that the start order after a reboot does not matter. Throws if the
 * cluster refuses the connection.
 */
export async function connectToCluster(
  context: CliContext,
  flags: ConnectFlags,
  options: ConnectContext,
): Promise<ClusterConnection> {
  const { who, logger, signal } = options
  for (let hasWarned = false; ; hasWarned = true) {
    try {
      return await connectOnce(context, flags, options)
    } catch (error) {
      if (isNitroError(error, 'EncryptionRequired')) {
        throw new NitroError('InvalidArgument', `the cluster is encrypted: ${inviteHint(who)}`, { cause: error })
      }
      if (!isNitroError(error) || !error.retryable) throw error
      if (!hasWarned) logger.warn({ reason: error.message }, `the ${who} waits for its cluster`)
      await delay(retryMs, undefined, { signal })
    }
  }
}

/**
 * Makes one attempt. If the stored identity is rejected, for example because it expired while the machine was off for a
 * week, the invite is redeemed again.
 */
async function connectOnce(
  context: CliContext,
  flags: ConnectFlags,
  options: ConnectContext,
): Promise<ClusterConnection> {
  const invite = flags.invite ?? (context.environment['NITROSTATE_INVITE'] || undefined)
  try {
    return await connectAs(context, { ...flags, invite }, options, 'kept')
  } catch (error) {
    if (!isNitroError(error) || invite === undefined) throw error
    if (error.details['isCertificateRefused'] === true) {
      // Other endpoints are down, as that of a removed member is. They may yet accept the identity, so a useless invite is no reason to end.
      return connectAs(context, { ...flags, invite }, options, 'new').catch(() => Promise.reject(error))
    }
    if (error.code !== 'CertificateInvalid' && error.code !== 'CertificateRevoked') throw error
    options.logger.warn({ reason: messageOf(error) }, `the identity is refused, so the ${options.who} uses its invite`)
    return connectAs(context, { ...flags, invite }, options, 'new')
  }
}

async function connectAs(
  context: CliContext,
  { invite, ...flags }: ConnectFlags,
  { who, directory, logger, signal }: ConnectContext,
  which: 'kept' | 'new',
): Promise<ClusterConnection> {
  const named = flags.identity ?? (context.environment['NITROSTATE_IDENTITY'] || undefined)
  const path = named === undefined ? directory && join(directory, 'identity.json') : homePath(named)
  let content = path === undefined || which === 'new' ? undefined : await readIdentityFile(path)
  if (content === undefined && invite !== undefined) {
    content = await enter(decodeInvite(await readInvite(invite)), nodeCertificates)
    if (path !== undefined) await writeIdentityFile(path, content)
  }
  if (content === undefined && named !== undefined) {
    throw new NitroError('InvalidArgument', `there is no identity file ${path}: ${inviteHint(who)}`)
  }
  const endpoints = flags.endpoints ?? environmentEndpoints(context) ?? content?.endpoints ?? defaultEndpoints
  const sources = { path, invite: invite === undefined ? undefined : () => readInvite(invite) }
  const identity = content && openIdentity(content, sources, context.clock)
  const ports = flags.route && { transport: withRoute(wsTransport({ scheduler: context.scheduler }), flags.route) }
  const client = await connect({ endpoints, identity, logger, signal, connectTimeoutMs, ...(ports && { ports }) })
  const user = client.identity?.user
  if (user === undefined || user === `nitro/${who}`) return { client, endpoints, identity }
  await client.close()
  throw new NitroError(
    'InvalidArgument',
    `${path ?? 'that'} is the identity of ${user}, and a ${who} is nitro/${who}: ${inviteHint(who)}` +
      (path === undefined ? '' : ', and --identity a file that is not there yet'),
  )
}

/**
 * Returns the local address that routes to `endpoint`, with port 0. Connecting a UDP socket finds the route without
 * sending a packet.
 */
export async function localAddressFor(endpoint: string): Promise<string> {
  const { host, port } = parseAddress(endpoint)
  if (isLoopback(host)) return '127.0.0.1:0'
  const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4')
  try {
    socket.connect(port, host)
    await once(socket, 'connect')
    return formatAddress(socket.address().address, 0)
  } catch (error) {
    const message = `cannot tell which address reaches ${endpoint} (${messageOf(error)}): give --listen`
    throw new NitroError('InvalidArgument', message, { cause: error })
  } finally {
    socket.close()
  }
}
