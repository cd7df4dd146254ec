/**
 * The daemon: options, one port, health, metrics, logs, shutdown. Every command of the CLI loads this file. What needs pino,
 * prom-client and the etcd gateway is listed in `daemon.ts`, which only `nitrostate server` loads.
 */
export { homePath, pathFrom, readConfigFile } from './config-file.ts'
export { decodeChunks, parseJson } from './input-text.ts'
export { processHost, type ServerHost } from './host.ts'
export { asTyped, namesCommand, withoutNames } from './invocation.ts'
export { resolveServerOptions, type ServerOptions, type ServerOptionSources } from './options.ts'
export { prettyLine } from './pretty-log.ts'
export { readPeers } from './setting-values.ts'
export { settingNames, settings } from './settings.ts'
export { shellLine } from './shell.ts'
export { nextStop, stopWithin } from './shutdown.ts'
export { type Notify, Supervisor } from './supervisor.ts'
export { version } from './version.ts'
