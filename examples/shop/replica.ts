/** One replica of the shop: it opens its node, serves once that is ready, and hands its work over when it is stopped. */
import { createServer } from 'node:http'
import { isNitroError, openNode } from 'nitrostate'
import type { OnceJob } from 'nitrostate'
import { monitoringHandler, prometheusMetrics } from 'nitrostate/monitoring'
import { pino } from 'pino'
import { createApp } from './app.ts'
import { openMailer } from './mails.ts'
import { scheduleReport } from './report.ts'
import { settings } from './settings.ts'
import { checkout } from './stock.ts'

const { discover, joinSecret, peerListen: listen, dataDir, backup } = settings
const log = pino(process.stderr)
const logger = log.child({}, { level: 'warn' })
const metrics = prometheusMetrics()
export const node = await openNode({
  discover,
  joinSecret,
  listen,
  dataDir,
  backup,
  programs: [checkout],
  logger,
  metrics,
})
const server = createServer()
const mailer = openMailer(node, log)
let report: OnceJob | undefined

// A node that has failed heals at its next start, so the process ends with it.
void node.stopped.then((reason) => {
  if (reason !== undefined) log.fatal(reason)
  process.exit(reason === undefined ? 0 : 1)
})

/** Requests and a report that is under way finish first. Then the node hands over its vote. */
async function stop(): Promise<void> {
  await Promise.all([new Promise((resolve) => server.close(resolve)), report?.stop()])
  await mailer.close()
  await node.close()
}
let stopping: Promise<void> | undefined
for (const signal of ['SIGTERM', 'SIGINT']) process.on(signal, () => void (stopping ??= stop()))
// A connection that stayed open after its last answer would delay the stop.
server.on('request', (_request, response) => {
  response.once('close', () => {
    if (!server.listening) server.closeIdleConnections()
  })
})

try {
  await node.ready()
  report = scheduleReport(node, log)
  const app = await createApp(node, mailer.start(), log)
  const monitoring = monitoringHandler(node)
  server.on('request', (request, response) => monitoring(request, response, () => app(request, response)))
  if (stopping === undefined) server.listen(settings.port, settings.host)
} catch (error) {
  if (!isNitroError(error, 'Closed')) throw error
}
