/** The process of a gateway: it connects, listens, logs where, and drains when it is asked to end. */
import { NitroError, isNitroError } from '../../../base/index.ts'
import type { Logger } from '../../../base/index.ts'
import type { Client } from '../../client/index.ts'
import { connect } from '../../entry/index.ts'
import { startGateway } from '../../gateway/http/index.ts'
import type { GatewayOptions } from '../../gateway/http/index.ts'
import { homePath, loadLogger, nextStop, processHost, stopWithin, version } from '../../server/index.ts'
import { defaultEndpoints, endpointList } from '../arguments.ts'
import type { CliContext } from '../context.ts'
import { inviteText } from '../identity.ts'
import { keepCertificate } from './certificate.ts'

export interface GatewayFlags extends Pick<
  GatewayOptions,
  'listen' | 'ifInUse' | 'namespace' | 'host' | 'allowOrigin' | 'metricsListen'
> {
  readonly endpoints?: readonly string[]
  readonly identity?: string
  readonly invite?: string
  readonly serverName?: readonly string[]
  readonly certFile?: string
  readonly keyFile?: string
  readonly insecure?: true
  readonly grace?: number
  readonly logLevel: string
  readonly exitWithParent?: true
}

const againMs = 500
/** Beyond the grace time, for connections to close. */
const closingMs = 3_000

/** Resolves after a request to end. Throws what keeps the gateway from starting. */
export async function runGateway(context: CliContext, flags: GatewayFlags): Promise<void> {
  const { clock, scheduler, random, colors } = context
  const process = processHost(colors)
  const format = process.errorIsTerminal ? 'pretty' : 'json'
  const logger = (await loadLogger()).createLogger({
    level: flags.logLevel,
    format,
    colors,
    write: (line) => process.writeError(line),
  })
  const source = process.stops(flags.exitWithParent === true)
  const stop = nextStop(source)
  const stopping = new AbortController()
  const { signal } = stopping
  void stop.reason.then(() => stopping.abort())
  let client: Client | undefined
  try {
    const certificate = await keepCertificate(context, logger, flags, stop.reason)
    client = await reach(context, flags, logger, signal)
    const gateway = await startGateway({
      ...{ ...flags, client, clock, scheduler, random, logger, version, certificate, signal },
      ...{ names: flags.serverName, isBehindProxy: flags.insecure },
    })
    logger.info({ address: gateway.address, metrics: gateway.metricsAddress, version }, 'listening')
    logger.info({ reason: await stop.reason }, 'draining')
    const { grace = 10_000 } = flags
    await stopWithin({ stop: () => gateway.close(grace), graceMs: grace + closingMs, scheduler, source })
  } catch (error) {
    if (!signal.aborted) throw error
  } finally {
    stop.cancel()
    await client?.close()
  }
}

/** Waits while the cluster is out of reach. The identity of whoever is logged in on this machine is never used. */
async function reach(context: CliContext, flags: GatewayFlags, logger: Logger, signal: AbortSignal): Promise<Client> {
  const variable = (name: string): string | undefined => context.environment[name]?.trim() || undefined
  const file = flags.identity ?? (flags.invite === undefined ? variable('NITROSTATE_IDENTITY') : undefined)
  const given = file === undefined ? (flags.invite ?? variable('NITROSTATE_INVITE')) : undefined
  const invite = given === undefined ? undefined : await inviteText(context, given)
  const identity = file === undefined ? undefined : homePath(file)
  const listed = variable('NITROSTATE_ENDPOINTS')
  const usual = (identity ?? invite) === undefined ? defaultEndpoints : undefined
  const endpoints = flags.endpoints ?? (listed === undefined ? usual : endpointList(listed))
  for (let isTold = false; ; isTold = true) {
    try {
      return await connect({ identity, invite, endpoints, logger, signal, name: 'gateway' })
    } catch (error) {
      if (isNitroError(error, 'EncryptionRequired') && usual !== undefined) {
        const remedy = 'on a member, "nitrostate invite --service nitro/gateway" prints an invite for --invite'
        throw new NitroError('EncryptionRequired', `${error.message}: ${remedy}`, { cause: error })
      }
      if (!isNitroError(error, 'Unavailable') || !error.retryable || signal.aborted) throw error
      if (!isTold) logger.warn({ reason: error.message }, 'the gateway waits for its cluster')
      await new Promise<void>((resolve) => void context.scheduler.after(againMs, resolve))
    }
  }
}
