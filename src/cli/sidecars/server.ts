/**
 * Starts the runner and gateway sidecars for `nitrostate server --services`. Running services outlive the sidecars, and
 * the next runner adopts them.
 */
import { join, resolve } from 'node:path'
import type { Logger } from '../../../base/index.ts'
import { parseAddress } from '../../../net/index.ts'
import type { ServerOptions } from '../../server/index.ts'
import type { CliContext } from '../context.ts'
import { gatewayFlagsOf } from './gateway-flags.ts'
import { startSidecars, within } from './start.ts'

/**
 * Starts both sidecars and returns a function that stops them. Stopping takes at most half of the server's grace
 * period.
 */
export function startServerSidecars(
  context: CliContext,
  options: ServerOptions,
  address: string,
  logger: Logger,
): () => Promise<void> {
  const { dataDir, advertise = address } = options
  const graceMs = options.shutdownGraceMs / 2
  // Readiness is detected from their `info` lines, so they log those regardless of the server's level.
  const level = ['--log-level', options.logLevel === 'debug' ? 'debug' : 'info']
  const { host } = parseAddress(advertise)
  const { runner, gateway } = startSidecars(context, {
    member: { dataDir, address: advertise, isPlain: options.tls === 'off' },
    endpoints: [advertise, ...Object.values(options.peers ?? {}), ...(options.join ?? [])],
    hasPeers: options.peers !== undefined,
    directory: join(resolve(dataDir), 'services'),
    host: options.name,
    listen: options.servicesListen,
    dashboardListen: options.dashboardListen,
    isReadOnly: options.dashboardReadOnly,
    runner: level,
    gateway: [
      ...['--if-in-use', 'wait', '--grace', `${Math.ceil(graceMs / 2)}ms`, ...level],
      ...gatewayFlagsOf(options, host),
    ],
    loggerOf: (process) => logger.child({ process }),
  })
  return async () => {
    if (await within(context, graceMs, Promise.all([runner.stop(), gateway.stop()]))) return
    logger.warn({ graceMs }, 'runner or gateway did not stop in time, and is killed')
    for (const child of [runner, gateway]) child.kill()
  }
}
