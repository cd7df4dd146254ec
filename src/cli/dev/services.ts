/**
 * Starts the runner and gateway sidecars of `nitrostate dev`. Deployed services are stopped together with the cluster.
 */
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import type { LogFields, Logger } from '../../../base/index.ts'
import { prettyLine } from '../../server/index.ts'
import { createLogger } from '../../server/logger.ts'
import { startSidecars, within } from '../sidecars/start.ts'
import type { CliContext } from '../context.ts'

export interface DevServicesOptions {
  readonly directory: string
  readonly endpoints: readonly string[]
  readonly port: number
  readonly siteTimeoutMs: number | undefined
  /** Undefined for no dashboard. */
  readonly dashboardPort: number | undefined
  readonly isReadOnly: boolean
  readonly allowOrigin: string | undefined
  /** Called with each line that a person should see. */
  readonly onProblem: (name: string, line: string) => void
}

export interface DevServices {
  /** Resolves with the gateway's address once both sidecars are ready, or with undefined on timeout or abort. */
  ready(signal: AbortSignal): Promise<string | undefined>
  /** The dashboard's address, once it listens. */
  dashboard(): string | undefined
  /** Must be called while the nodes are still running. */
  stop(force: AbortSignal): Promise<void>
}

const readyMs = 30_000
/** Longer than the ten seconds that services get to shut down. */
const stopMs = 15_000

export function startServices(context: CliContext, options: DevServicesOptions): DevServices {
  const { directory, endpoints, allowOrigin, dashboardPort, isReadOnly, siteTimeoutMs } = options
  const { runner, gateway, address, dashboard } = startSidecars(context, {
    member: { dataDir: join(directory, 'n1'), address: endpoints[0] ?? '', isPlain: false },
    endpoints,
    directory,
    host: 'm1',
    listen: `127.0.0.1:${options.port}`,
    dashboardListen: dashboardPort === undefined ? 'off' : `127.0.0.1:${dashboardPort}`,
    isReadOnly,
    runner: ['--end-services'],
    gateway: [
      '--if-in-use',
      'other',
      '--grace',
      '1s',
      ...(allowOrigin === undefined ? [] : ['--allow-origin', allowOrigin]),
      ...(siteTimeoutMs === undefined ? [] : ['--site-timeout', `${siteTimeoutMs}ms`]),
    ],
    loggerOf: (name) => loggerOf(context, options, name),
  })
  let hasRun = false
  void runner.ready().then(() => (hasRun = true))
  return {
    ready: async (signal) =>
      (await within(context, readyMs, Promise.all([runner.ready(), gateway.ready()]), signal)) ? address() : undefined,
    dashboard,
    async stop(force) {
      const stopped = gateway.stop()
      // Only a runner that has adopted the services can end them.
      if (hasRun) await within(context, stopMs, runner.ready(), force)
      await within(context, stopMs, Promise.all([stopped, runner.stop()]), force)
      // A slow runner is not killed, so that it can finish stopping the services.
      gateway.kill()
    },
  }
}

/** Creates a logger that writes to a file next to the nodes' log files, and reports warnings and errors. */
function loggerOf(context: CliContext, options: DevServicesOptions, name: string): Logger {
  const write = (line: string): void => {
    try {
      appendFileSync(join(options.directory, `${name}.log`), line)
    } catch {
      // A full disk is no reason to stop.
    }
    const { level } = JSON.parse(line) as LogFields
    if (level === 'warn' || level === 'error') options.onProblem(name, prettyLine(line, context.colors).trimEnd())
  }
  return createLogger({ level: 'debug', format: 'json', colors: false, write })
}
