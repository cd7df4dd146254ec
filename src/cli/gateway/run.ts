/** The process of a gateway: it connects, listens, logs where, and drains when it is asked to end. */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { NitroError } from '../../../base/index.ts'
import type { Client } from '../../client/index.ts'
import { startGateway } from '../../gateway/http/index.ts'
import type { GatewayOptions } from '../../gateway/http/index.ts'
import { Supervisor, nextStop, processHost, stopWithin, version } from '../../server/process.ts'
import type { CliContext } from '../context.ts'
import { reach } from '../runner/reaching.ts'
import type { ReachFlags, Reached } from '../runner/reaching.ts'
import { lineLogger } from '../runner/telling.ts'
import type { LogFlags } from '../runner/telling.ts'
import { takeSystemd } from '../systemd.ts'
import { keepCertificate } from './certificate.ts'
import { freeingBuffers, type Heap, keepSmall, ownHeap } from './small-heap.ts'

type AsOptions = Pick<GatewayOptions, 'listen' | 'ifInUse' | 'namespace' | 'host' | 'allowOrigin' | 'metricsListen'>

export interface GatewayFlags extends AsOptions, ReachFlags, LogFlags {
  readonly serverName?: readonly string[]
  readonly certFile?: string
  readonly keyFile?: string
  readonly insecure?: true
  /** An address, or `off`. */
  readonly dashboardListen?: string
  readonly dashboardReadOnly?: true
  readonly grace?: number
  readonly exitWithParent?: true
}

/** Beyond the grace time, for connections to close. */
const closingMs = 3_000

/** Resolves after a request to end. Throws what keeps the gateway from starting. */
export async function runGateway(context: CliContext, flags: GatewayFlags): Promise<void> {
  if (flags.dashboardReadOnly === true && flags.dashboardListen === 'off') {
    throw new NitroError(
      'InvalidArgument',
      '--dashboard-read-only is for the dashboard, which is off; it does not limit --listen',
    )
  }
  const { clock, scheduler, random, colors } = context
  const process = processHost(colors)
  const logger = lineLogger(process, flags)
  const source = process.stops(flags.exitWithParent === true)
  const stop = nextStop(source)
  const stopping = new AbortController()
  const { signal } = stopping
  void stop.reason.then(() => stopping.abort())
  const supervisor = new Supervisor(takeSystemd(context), scheduler)
  supervisor.waits(() => 'waiting for the cluster')
  void stop.reason.then(() => supervisor.stops())
  const heap = ownHeap()
  const endKeeping = heap && keepSmall(heap, scheduler)
  let client: Client | undefined
  try {
    const certificate = await keepCertificate(context, logger, flags, stop.reason)
    const reached = await reach(context, flags, { who: 'gateway', logger, signal })
    client = reached.client
    const gateway = await startGateway({
      ...{ ...flags, client, clock, scheduler, random, logger, version, certificate, signal },
      ...{ names: flags.serverName, isBehindProxy: flags.insecure, dashboard: dashboardOf(flags, reached, heap) },
    })
    const { address, metricsAddress: metrics, dashboardAddress: dashboard } = gateway
    logger.info({ address, metrics, dashboard, version }, 'listening')
    supervisor.works(`listening on ${gateway.address}`)
    logger.info({ reason: await stop.reason }, 'stopping')
    const { grace = 10_000 } = flags
    await stopWithin({ stop: () => gateway.close(grace), graceMs: grace + closingMs, scheduler, source })
  } catch (error) {
    if (!signal.aborted) throw error
  } finally {
    stop.cancel()
    endKeeping?.()
    await client?.close()
    await supervisor.told
  }
}

function dashboardOf(
  { dashboardListen, ifInUse, dashboardReadOnly }: GatewayFlags,
  { identity }: Reached,
  heap: Heap | undefined,
): GatewayOptions['dashboard'] {
  if (dashboardListen === 'off') return undefined
  return {
    listen: dashboardListen ?? '127.0.0.1:8082',
    // A port that nobody has asked for keeps no gateway from starting.
    ifInUse: dashboardListen === undefined && ifInUse === 'fail' ? 'wait' : ifInUse,
    folder: join(createRequire(import.meta.url).resolve('nitrostate/package.json'), '../dist/src/dashboard/public'),
    isReadOnly: dashboardReadOnly,
    encryption: identity?.encryption,
    onBytes: heap && freeingBuffers(heap),
  }
}
