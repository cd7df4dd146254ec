/**
 * The process lifecycle that the HTTP and Yjs gateways share: connect to the cluster, listen, report readiness, and
 * drain on shutdown.
 */
import type { Client } from '../../client/index.ts'
import type { Gateway, GatewayOptions } from '../../platform/gateway/http/index.ts'
import { ReadinessNotifier, nextStop, processHost, stopWithin, version } from '../../server/index.ts'
import type { CliContext } from '../context.ts'
import { connectToCluster } from '../runner/connect.ts'
import type { ConnectFlags, ClusterConnection } from '../runner/connect.ts'
import { processLogger } from '../../server/logger.ts'
import type { LogFlags } from '../../server/logger.ts'
import { takeSystemd } from '../systemd.ts'
import { watchCertificates } from './certificate.ts'
import type { CertificateFlags } from './certificate.ts'

export interface ProcessFlags
  extends Pick<GatewayOptions, 'listen' | 'ifInUse' | 'allowOrigin'>, CertificateFlags, ConnectFlags, LogFlags {
  readonly serverName?: readonly string[]
  readonly insecure?: true
  readonly grace?: number
  readonly exitWithParent?: true
}

type Start = (
  options: Omit<GatewayOptions, 'limits'>,
  connection: ClusterConnection,
) => Promise<Pick<Gateway, 'address' | 'close'> & Partial<Gateway>>

/** Extra time after the grace period for connections to close. */
const closingMs = 3_000

/** Runs the gateway and resolves after its shutdown. Throws if it cannot start. */
export async function runProcess(context: CliContext, flags: ProcessFlags, start: Start): Promise<void> {
  const { clock, scheduler, random, colors } = context
  const process = processHost(colors)
  const logger = processLogger(process, flags)
  const source = process.stops(flags.exitWithParent === true)
  const stop = nextStop(source)
  const stopping = new AbortController()
  const { signal } = stopping
  void stop.reason.then(() => stopping.abort())
  const supervisor = new ReadinessNotifier(takeSystemd(context), scheduler)
  supervisor.reportWaiting(() => 'waiting for the cluster')
  void stop.reason.then(() => supervisor.reportStopping())
  let client: Client | undefined
  try {
    const certificate = await watchCertificates(context, logger, flags, stop.reason)
    const connection = await connectToCluster(context, flags, { who: 'gateway', logger, signal })
    client = connection.client
    const options = {
      ...flags,
      client,
      clock,
      scheduler,
      random,
      logger,
      version,
      certificate,
      signal,
      names: flags.serverName,
      isBehindProxy: flags.insecure,
    }
    const gateway = await start(options, connection)
    const { address, metricsAddress: metrics, dashboardAddress: dashboard } = gateway
    logger.info({ address, metrics, dashboard, version }, 'listening')
    supervisor.reportReady(`listening on ${gateway.address}`)
    logger.info({ reason: await stop.reason }, 'stopping')
    const { grace = 10_000 } = flags
    await stopWithin({ stop: () => gateway.close(grace), graceMs: grace + closingMs, scheduler, source })
  } catch (error) {
    if (!signal.aborted) throw error
  } finally {
    stop.cancel()
    await client?.close()
    await supervisor.lastNotification
  }
}
