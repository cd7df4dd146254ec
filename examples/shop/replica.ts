/** One replica of the shop: it opens its node, serves once that is ready, and hands its work over when it is stopped. */
import { createServer } from 'node:http'
import { handleShutdown, openNode } from 'nitrostate'
import type { OnceJob } from 'nitrostate'
import { monitoringHandler, prometheusMetrics } from 'nitrostate/monitoring'
import { pino } from 'pino'
import { createApp } from './app.ts'
import { openMailer } from './mails.ts'
import { scheduleReport } from './report.ts'
import { settings } from './settings.ts'
import { checkout } from './stock.ts'

const { discover, joinSecret, foundUntil, peerListen: listen, dataDir, backup } = settings
const log = pino(process.stderr)
const logger = log.child({}, { level: 'warn' })
const metrics = prometheusMetrics()
export const node = await openNode({
  discover,
  joinSecret,
  foundUntil,
  listen,
  dataDir,
  backup,
  programs: [checkout],
  logger,
  metrics,
})
const server = createServer()
const mailer = openMailer(node, log)
const jobs: OnceJob[] = []

const beforeClose = () => Promise.all([...jobs.map((job) => job.stop()), mailer.close()])
handleShutdown(node, { server, beforeClose, logger })

await node.ready()
jobs.push(scheduleReport(node, log))
const app = await createApp(node, mailer.start(), log)
const monitoring = monitoringHandler(node)
server.on('request', (request, response) => monitoring(request, response, () => app(request, response)))
server.listen(settings.port, settings.host)
