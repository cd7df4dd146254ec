/** What the server and the command line share with `nitrostate/monitoring`. */
export {
  type Answer,
  type RequestLine,
  type Routes,
  answerOf,
  headersOf,
  json,
  notFound,
  plain,
  send,
} from './answers.ts'
export { areaMetrics } from './metrics.ts'
export { type MonitoringSources, firstProblem, liveness, monitoringRoutes, readiness } from './routes.ts'
