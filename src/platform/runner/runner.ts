/**
 * Starts and stops the runner, the daemon that runs deployed services on one machine. It supervises their processes,
 * serves their logs, statistics and tunnelled connections, and stands for election as the planner, which assigns
 * service instances to machines.
 */
import { join } from 'node:path'
import { silentLogger, silentMetrics, systemClock, systemRandom, systemScheduler } from '../../../base/index.ts'
import type { Logger, Metrics } from '../../../base/index.ts'
import { formatAddress, parseAddress } from '../../../net/index.ts'
import type { Client } from '../../client/index.ts'
import { createApp, service } from '../service/index.ts'
import type { App } from '../service/index.ts'
import { unlessAborted } from '../../waiting/index.ts'
import { queryHandlers, queryEndpoints } from './endpoints.ts'
import { startHost } from './host/host.ts'
import type { RunningHost } from './host/host.ts'
import { runPlanner } from './plan/planner.ts'
import { createPreparer } from './prepare/preparer.ts'
import { relayEndpoint, relayTo } from './relay/relay.ts'
import { runnerService } from './state/queries.ts'
import { ownNamespace } from './state/keys.ts'
import type { SystemMachine } from './system/machine.ts'

export interface RunnerOptions {
  /** The caller must close it, after the runner. */
  readonly client: Client
  /** The caller must close it, after the runner. */
  readonly machine: SystemMachine
  /** Where services reach the cluster. */
  readonly endpoints: readonly string[]
  /** The host's name. */
  readonly name: string
  readonly labels: Readonly<Record<string, string>>
  /** The memory available to all services together. Default: the machine's memory. */
  readonly memoryMb?: number | undefined
  /** `host:port`; the port 0 is a free one. Apps listen on the same host. */
  readonly listen: string
  /** The host under which other machines reach the runner and its apps, if it differs from `listen`. */
  readonly advertise?: string | undefined
  readonly logger?: Logger | undefined
  readonly metrics?: Metrics | undefined
  /** Aborts the start. */
  readonly signal?: AbortSignal | undefined
}

export interface Runner {
  /** The advertised address of the runner's app. */
  readonly address: string
  /** Services keep running unless `endsServices` is set. */
  close(options?: { readonly endsServices?: boolean | undefined }): Promise<void>
}

/**
 * Short, because the calls in flight are only log streams and relayed requests, and the next runner is waiting for the
 * directory.
 */
const drainMs = 1_000
/** Each connection that is relayed is a call. */
const callsMax = 10_000

/**
 * Resolves when the host has registered. Throws `DuplicateName` if another runner has its name, `AddressInUse`,
 * `InsecureAddress`, `PermissionDenied`, or `signal.reason`.
 */
export async function startRunner(options: RunnerOptions): Promise<Runner> {
  const { client, machine, endpoints, name, labels, signal, logger = silentLogger, metrics = silentMetrics } = options
  const ports = { clock: systemClock, scheduler: systemScheduler, random: systemRandom, logger, metrics }
  const listen = parseAddress(options.listen).host
  const advertise = options.advertise ?? listen
  const stop = new AbortController()
  let host: RunningHost | undefined
  let planning: Promise<void> | undefined
  const app = appOf(options, formatAddress(advertise, 0), () => host)
  const close: Runner['close'] = async (how) => {
    stop.abort()
    await Promise.all([host?.close(how), planning, app.close()])
  }
  try {
    await unlessAborted(app.start(), signal)
    const address = formatAddress(advertise, parseAddress(app.address ?? '').port)
    const { memoryMb = machine.memoryMb } = options
    host = startHost({
      ...ports,
      client,
      machine,
      name,
      host: { memoryMb, labels, node: machine.node, address },
      apps: { listen: withoutPort(listen), advertise: withoutPort(advertise) },
      preparer: createPreparer({
        client,
        endpoints,
        directory: join(machine.directory, 'prepared'),
        signal: stop.signal,
      }),
    })
    await unlessAborted(host.entered, signal)
    planning = runPlanner({ ...ports, client, host: name, signal: stop.signal })
    return { address, close }
  } catch (error) {
    await close()
    throw error
  }
}

/** Formats a host as in `host:port`, with brackets for IPv6. */
const withoutPort = (host: string): string => formatAddress(host, 0).slice(0, -':0'.length)

/** The host starts after the app, because the host's key contains the app's address. */
function appOf(options: RunnerOptions, advertise: string, host: () => RunningHost | undefined): App {
  const { client, machine, name, listen, logger = silentLogger, metrics } = options
  // App settings in the runner's environment must not apply to the runner's own app.
  const alone = { environment: {}, logger, readFile: () => Promise.resolve(undefined), onEnd: () => () => undefined }
  const { logs, stats } = queryHandlers({
    auth: client.auth,
    machine,
    monotonicMs: () => systemClock.monotonicMs(),
    host: { stats: (service) => host()?.stats(service) ?? [] },
  })
  const relay = relayTo({ reports: (place) => host()?.reports(place) ?? [] })
  return createApp({
    cluster: client,
    namespace: ownNamespace,
    name: runnerService,
    metadata: { host: name },
    listen,
    advertise,
    drainMs,
    logger,
    metrics,
    limits: { callsMax },
    ports: { host: alone },
  }).handle(service(runnerService, { ...queryEndpoints, relay: relayEndpoint }), { logs, stats, relay })
}
