/** What the server and the command line share with `nitrostate/monitoring`. */
export { type Answer, type RequestLine, type Routes, answerOf, headersOf, json, notFound, send } from './answers.ts'
export { areaMetrics } from './metrics.ts'
export { type MonitoringSources, firstProblem, monitoringRoutes } from './routes.ts'
