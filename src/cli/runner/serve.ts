/**
 * Implements `nitrostate service runner`: connects to the cluster, starts the runner, and shuts it down on a signal.
 */
import { hostname } from 'node:os'
import { NitroError } from '../../../base/index.ts'
import { openMachine, startRunner } from '../../platform/runner/index.ts'
import { ReadinessNotifier, homePath, processHost } from '../../server/index.ts'
import { memoryLimit } from '../../disk/index.ts'
import type { CliContext } from '../context.ts'
import { takeSystemd } from '../systemd.ts'
import { localAddressFor, connectToCluster } from './connect.ts'
import type { ConnectFlags } from './connect.ts'
import { serveMetrics } from '../metrics-server.ts'
import { processLogger } from '../../server/logger.ts'
import type { LogFlags } from '../../server/logger.ts'

export interface RunnerFlags extends ConnectFlags, LogFlags {
  readonly dataDir: string
  readonly name?: string
  readonly label?: Readonly<Record<string, string>>
  /** In MiB. */
  readonly memory?: number
  readonly listen?: string
  readonly advertise?: string
  readonly metricsListen?: string
  readonly exitWithParent?: true
  readonly endServices?: true
}

/** Runs the runner and resolves after its shutdown. Throws if it cannot start. */
export async function serveRunner(context: CliContext, flags: RunnerFlags): Promise<void> {
  const { clock, scheduler, mainPath } = context
  const { name = machineName(), label: labels = {}, memory: memoryMb, advertise } = flags
  if (flags.dataDir === '') throw new NitroError('InvalidArgument', '--data-dir is empty')
  if (advertise === undefined && /^(?:0\.0\.0\.0|\[::\]):/.test(flags.listen ?? '')) {
    throw new NitroError(
      'InvalidArgument',
      `others can't reach ${flags.listen}: say with --advertise by which host they can`,
    )
  }
  const host = processHost(context.colors)
  const logger = processLogger(host, flags)
  const stop = new AbortController()
  const { signal } = stop
  const stopped = new Promise<string>((resolve) => host.stops(flags.exitWithParent === true).listen(resolve))
  void stopped.then(() => stop.abort())
  const supervisor = new ReadinessNotifier(takeSystemd(context), scheduler)
  supervisor.reportWaiting(() => 'waiting for the cluster')
  void stopped.then(() => supervisor.reportStopping())
  const nitrostate = [process.execPath, mainPath]
  const machine = openMachine({
    directory: homePath(flags.dataDir),
    nitrostate,
    memoryBytes: memoryLimit(),
    clock,
    scheduler,
    logger,
  })
  const undo: (() => unknown)[] = [() => machine.close()]
  try {
    const metrics = flags.metricsListen === undefined ? undefined : await serveMetrics(flags.metricsListen, 'runner')
    undo.push(() => metrics?.close())
    const { client, endpoints } = await connectToCluster(context, flags, {
      who: 'runner',
      directory: machine.directory,
      logger,
      signal,
    })
    undo.push(() => client.close())
    const listen = flags.listen ?? (await localAddressFor(client.endpoint || (endpoints[0] ?? '')))
    const runner = await startRunner({
      client,
      machine,
      endpoints,
      name,
      labels,
      memoryMb,
      listen,
      advertise,
      logger,
      metrics,
      signal,
    })
    undo.push(() => runner.close({ endsServices: flags.endServices }))
    logger.info({ host: name, address: runner.address }, 'the runner is ready')
    supervisor.reportReady(`the host ${name}, listening on ${runner.address}`)
    logger.info({ reason: await stopped, services: flags.endServices ? 'end' : 'go on' }, 'stopping')
  } catch (error) {
    if (!signal.aborted) throw error
  } finally {
    for (const step of undo.reverse()) await step()
    await supervisor.lastNotification
  }
}

/** The first label of the machine's hostname, reduced to the characters that a host name may have. */
function machineName(): string {
  const [first = ''] = hostname().split('.', 1)
  return (
    first
      .replaceAll(/[^\w-]/g, '-')
      .replace(/^[_-]+/, '')
      .slice(0, 63) || 'host'
  )
}
