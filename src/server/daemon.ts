/**
 * Entry point for the parts of the server daemon that need pino, prom-client and the etcd gateway. It is loaded only
 * when a server runs, so that other CLI commands start quickly.
 */
export { failpointOf } from './failpoint.ts'
export { httpRoutes, type HttpSources } from './http.ts'
export { inferOptions } from './inferred-options.ts'
export { createLogger, type LoggerOptions } from './logger.ts'
export { loadPrograms } from '../node/index.ts'
export { runServer, type ServedNode, type ServerParts } from './server.ts'
