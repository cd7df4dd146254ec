/**
 * Connects a runner or gateway process to its cluster: chooses the identity and endpoints, redeems an invite if needed,
 * and retries. The default login of the user who starts the process is ignored.
 */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { NitroError, isNitroError, messageOf } from '../../../base/index.ts'
import type { Logger } from '../../../base/index.ts'
import { formatAddress, isLoopback, parseAddress } from '../../../net/index.ts'
import { Identity, enter } from '../../client/index.ts'
import type { Client } from '../../client/index.ts'
import { connect } from '../../client/environment/index.ts'
import { decodeInvite, nodeCertificates, readIdentityFile, writeIdentityFile } from '../../identity/index.ts'
import type { IdentityFile } from '../../identity/index.ts'
import { homePath } from '../../server/index.ts'
import { defaultEndpoints, environmentEndpoints } from '../arguments.ts'
import type { CliContext } from '../context.ts'

export interface ReachFlags {
  readonly endpoints?: readonly string[]
  readonly identity?: string
  readonly invite?: string | undefined
}

interface Reaching {
  readonly who: 'runner' | 'gateway'
  /** Where the identity is stored if no file is specified. With neither, it is kept only in memory. */
  readonly directory?: string
  readonly logger: Logger
  readonly signal: AbortSignal
}

export interface Reached {
  readonly client: Client
  readonly endpoints: readonly string[]
  /** The identity that the client uses. */
  readonly identity: Identity | undefined
}

const remedy = (who: string): string =>
  `give --invite what "nitrostate invite --service nitro/${who}" prints on a member`
const retryMs = 250
const connectTimeoutMs = 2_000

/**
 * Retries while the cluster is unavailable, so that the start order after a reboot does not matter. Throws if the
 * cluster refuses the connection.
 */
export async function reach(context: CliContext, flags: ReachFlags, reaching: Reaching): Promise<Reached> {
  const { who, logger, signal } = reaching
  for (let isTold = false; ; isTold = true) {
    try {
      return await reachOnce(context, flags, reaching)
    } catch (error) {
      if (isNitroError(error, 'EncryptionRequired')) {
        throw new NitroError('InvalidArgument', `the cluster is encrypted: ${remedy(who)}`, { cause: error })
      }
      if (!isNitroError(error) || !error.retryable) throw error
      if (!isTold) logger.warn({ reason: error.message }, `the ${who} waits for its cluster`)
      await delay(retryMs, undefined, { signal })
    }
  }
}

/**
 * Makes one attempt. If the stored identity is rejected, for example because it expired while the machine was off for a
 * week, the invite is redeemed again.
 */
async function reachOnce(context: CliContext, flags: ReachFlags, reaching: Reaching): Promise<Reached> {
  const invite = flags.invite ?? (context.environment['NITROSTATE_INVITE'] || undefined)
  try {
    return await reachAs(context, { ...flags, invite }, reaching, 'kept')
  } catch (error) {
    const isVoid = isNitroError(error, 'CertificateInvalid') || isNitroError(error, 'CertificateRevoked')
    if (!isVoid || invite === undefined) throw error
    reaching.logger.warn(
      { reason: messageOf(error) },
      `the identity is refused, so the ${reaching.who} uses its invite`,
    )
    return reachAs(context, { ...flags, invite }, reaching, 'new')
  }
}

async function reachAs(
  context: CliContext,
  { invite, ...flags }: ReachFlags,
  { who, directory, logger, signal }: Reaching,
  which: 'kept' | 'new',
): Promise<Reached> {
  const named = flags.identity ?? (context.environment['NITROSTATE_IDENTITY'] || undefined)
  const path = named === undefined ? directory && join(directory, 'identity.json') : homePath(named)
  let content = path === undefined || which === 'new' ? undefined : await readIdentityFile(path)
  if (content === undefined && invite !== undefined) {
    content = await enter(decodeInvite(await textOf(invite)), nodeCertificates)
    if (path !== undefined) await writeIdentityFile(path, content)
  }
  if (content === undefined && named !== undefined) {
    throw new NitroError('InvalidArgument', `there is no identity file ${path}: ${remedy(who)}`)
  }
  const endpoints = flags.endpoints ?? environmentEndpoints(context) ?? content?.endpoints ?? defaultEndpoints
  const save = path === undefined ? undefined : (next: IdentityFile) => writeIdentityFile(path, next)
  const identity =
    content && new Identity(content, { certificates: nodeCertificates, wallMs: () => context.clock.wallMs(), save })
  const client = await connect({ endpoints, identity, logger, signal, connectTimeoutMs })
  const user = client.identity?.user
  if (user === undefined || user === `nitro/${who}`) return { client, endpoints, identity }
  await client.close()
  throw new NitroError(
    'InvalidArgument',
    `${path ?? 'that'} is the identity of ${user}, and a ${who} is nitro/${who}: ${remedy(who)}` +
      (path === undefined ? '' : ', and --identity a file that is not there yet'),
  )
}

async function textOf(invite: string): Promise<string> {
  if (!invite.startsWith('@')) return invite
  const path = homePath(invite.slice(1))
  try {
    return (await readFile(path, 'utf8')).trim()
  } catch (error) {
    throw new NitroError('InvalidArgument', `cannot read ${path}: ${messageOf(error)}`, { cause: error })
  }
}

/**
 * Returns the local address that routes to `endpoint`, with port 0. Connecting a UDP socket finds the route without
 * sending a packet.
 */
export async function addressTowards(endpoint: string): Promise<string> {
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
