/** The part of this folder that needs pino, prom-client and the etcd gateway. It is loaded only where a server runs. */
export { failpointOf } from './failpoint.ts'
export { httpRoutes, type HttpSources } from './http.ts'
export { settledOptions } from './invited.ts'
export { createLogger, type LoggerOptions } from './logger.ts'
export { prometheusMetrics, type PrometheusMetrics } from './metrics.ts'
export { loadPrograms } from './programs.ts'
export { runServer, type ServedNode, type ServerParts } from './server.ts'
