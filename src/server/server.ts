/**
 * Runs the daemon behind `nitrostate server`: opens one node, serves its HTTP routes and the etcd API, and shuts it
 * down cleanly.
 */
import { type Logger, NitroError, type Scheduler, messageOf, systemClock, systemScheduler } from '../../base/index.ts'
import type { NodeStatus } from '../api/index.ts'
import { type EtcdNode, etcdGateway, etcdVersion } from '../platform/gateway/etcd/index.ts'
import { loadPrograms, openNode, type Node, type NodeOptions, version } from '../node/index.ts'
import { nodeCrypto } from '../disk/index.ts'
import { warnOnAddressMismatch } from './address-mismatch.ts'
import { prometheusMetrics } from '../monitoring/index.ts'
import { firstProblem } from '../monitoring/internal.ts'
import { withEtcdMetrics } from './etcd-metrics.ts'
import { exitCodeOf, explainFatal, serverExit } from './explain.ts'
import { failpointOf } from './failpoint.ts'
import type { ServerHost } from './host.ts'
import { type HttpSources, http2Routes, httpRoutes } from './http.ts'
import { processLogger } from './logger.ts'
import { checkVariables } from './misspelt-variables.ts'
import { nodeOptionsOf } from './node-options.ts'
import type { ServerOptions } from './options.ts'
import { nextStop, parentGone, stopWithin, type StopSource } from './shutdown.ts'
import { type Notify, ReadinessNotifier } from './sd-notify.ts'

/** A write that has run this long when a stop is given up is taken to hang. */
const hungWriteMs = 1_000
/** How long a stop waits for the calls of etcd's clients. */
const drainMs = 4_000

/** The name of the server's node, and an address at which it answers. */
export type LocalMember = Pick<NodeStatus, 'name' | 'address'>

/** Parts that {@link runServer} uses. Tests replace them. */
export interface ServerParts {
  /** Starts the sidecars (runner and gateway) once the node is ready. Returns a function that stops them. */
  readonly sidecars?: ((member: LocalMember, logger: Logger) => () => Promise<void>) | undefined
  /** Sends readiness and stop notifications to a service manager such as systemd. */
  readonly notify?: Notify | undefined
  readonly open?: (options: NodeOptions) => Promise<ServedNode>
  readonly scheduler?: Scheduler
}

/** The part of a node that the daemon uses. */
export type ServedNode = Pick<Node, 'address' | 'status' | 'ready' | 'stopped' | 'close'> & EtcdNode

/**
 * Runs a server until a signal or a fatal error ends it. Resolves with the exit code: 0 after a signal, 2 for bad
 * options, 5 if the cluster could not be reached, 6 if a restart of this member would fail again, 1 for every other error. Never rejects.
 */
export async function runServer(options: ServerOptions, host: ServerHost, parts: ServerParts = {}): Promise<number> {
  const scheduler = parts.scheduler ?? systemScheduler
  const logger = processLogger(host, options)
  host.onDropped((lines) => logger.warn({ lines }, 'log lines were dropped: their reader was too slow'))
  const metrics = prometheusMetrics()
  const allowOrigins = new Set(options.allowOrigin)
  let node: ServedNode | undefined
  const sources: HttpSources = {
    status: () => statusOf(node),
    version,
    etcdVersion,
    allowOrigins,
    etcd: (request, response) => etcd.request(request, response),
    auth: () => running(node).auth,
    scheduler,
    metrics: {
      contentType: metrics.contentType,
      render: async () => withEtcdMetrics(await metrics.render(), etcd.calls()),
    },
  }
  const etcd = etcdGateway({
    node: () => node,
    clock: systemClock,
    scheduler,
    crypto: nodeCrypto,
    logger,
    http: http2Routes(sources),
    allowOrigins,
    etcdCompatible: options.etcdCompatible,
    watchProgressMs: options.watchProgressMs,
  })
  const source = host.stops(options.exitWithParent)
  const supervisor = new ReadinessNotifier(parts.notify, scheduler)
  try {
    await checkVariables(options, host.environment, logger)
    const hooks = failpointOf(host.environment, () => host.crash())
    const nodeOptions: NodeOptions = {
      ...nodeOptionsOf(options),
      programs: await loadPrograms(options.programs),
      logger,
      metrics,
      http: httpRoutes(sources),
      http2: (socket) => etcd.connection(socket),
      webSocket: etcd.webSocket,
      ...(hooks === undefined ? {} : { ports: { hooks } }),
    }
    const stop = nextStop(source)
    const opened = await Promise.race([(parts.open ?? openNode)(nodeOptions), stop.reason])
    if (typeof opened === 'string') {
      logger.info({ reason: opened }, 'stopped before the node was open')
      return serverExit.ok
    }
    node = opened
    const { name } = memberOf(node, options)
    logger.info({ name, address: node.address, dataDir: options.dataDir, version }, 'listening')
    warnOnAddressMismatch(options, node.address ?? options.listen, logger)
    announceReady(node, logger, supervisor)
    const stopSidecars = startSidecars(node, options, parts, logger)
    const end = await Promise.race([node.stopped.then((error) => ({ error })), stop.reason])
    stop.cancel()
    supervisor.reportStopping()
    const drain = (): Promise<unknown> =>
      Promise.all([stopSidecars(), etcd.drain(Math.min(drainMs, options.shutdownGraceMs / 2))])
    if (typeof end === 'string') return await shutDown(node, end, { host, options, scheduler, source, logger, drain })
    void stopSidecars()
    return ended(end.error, { ...options, name }, host)
  } catch (error) {
    return ended(error, options, host)
  } finally {
    etcd.close()
    metrics.close()
    await supervisor.lastNotification
  }
}

/** With `discover`, the node chooses its name and learns its address. */
function memberOf(node: ServedNode, { discover, name }: ServerOptions): LocalMember {
  return discover === undefined ? { name, address: node.address } : node.status()
}

function announceReady(node: ServedNode, logger: Logger, supervisor: ReadinessNotifier): void {
  supervisor.reportWaiting(() => `not ready: ${firstProblem(node.status()) ?? 'starting'}`)
  node.ready().then(
    () => {
      const { role, leader, revision } = node.status()
      logger.info({ role, leader, revision }, 'ready')
      supervisor.reportReady(`listening on ${node.address}`)
    },
    (error: unknown) => logger.debug({ reason: messageOf(error) }, 'ended before it was ready'),
  )
}

/** Starts the sidecars when the node is ready. Returns a function that stops them. */
function startSidecars(
  node: ServedNode,
  options: ServerOptions,
  { sidecars }: ServerParts,
  logger: Logger,
): () => Promise<void> {
  let end: (() => Promise<void>) | undefined
  let isOver = false
  if (sidecars !== undefined) {
    node.ready().then(
      () => (end = isOver ? undefined : sidecars(memberOf(node, options), logger)),
      () => undefined,
    )
  }
  return async () => {
    isOver = true
    await end?.()
  }
}

async function shutDown(
  node: ServedNode,
  reason: string,
  {
    host,
    options,
    scheduler,
    source,
    logger,
    drain,
  }: {
    host: ServerHost
    options: ServerOptions
    scheduler: Scheduler
    source: StopSource
    logger: Logger
    drain: () => Promise<unknown>
  },
): Promise<number> {
  logger.info({ reason }, 'stopping')
  // When the parent ends, all its nodes end, so there is nobody to take leadership over.
  const stop = (): Promise<void> => drain().then(() => node.close({ transfer: reason !== parentGone }))
  const hurry = (): Promise<void> => node.close({ transfer: false })
  const outcome = await stopWithin({ stop, hurry, graceMs: options.shutdownGraceMs, scheduler, source })
  if (outcome === 'stopped') {
    logger.info({}, 'stopped')
    return serverExit.ok
  }
  logger.error({ outcome, graceMs: options.shutdownGraceMs }, 'ended without a clean stop')
  const { pendingWriteMs = 0 } = node.status()
  if (pendingWriteMs >= hungWriteMs) {
    // An exit joins the threads of libuv's pool, and so would wait for the write.
    logger.error({ pendingWriteMs }, 'a write to the disk hangs, so the process kills itself')
    host.crash()
  }
  return serverExit.error
}

function ended(error: unknown, options: ServerOptions, host: ServerHost): number {
  if (error === undefined) return serverExit.ok
  host.writeError(explainFatal(error, options))
  return exitCodeOf(error, options)
}

/** Throws `Unavailable` while there is no node. */
function running(node: ServedNode | undefined): ServedNode {
  if (node !== undefined) return node
  throw new NitroError('Unavailable', 'the node is being opened', { executed: 'no' })
}

function statusOf(node: ServedNode | undefined): NodeStatus | undefined {
  return node?.status()
}
