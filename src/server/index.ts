/**
 * The daemon: options, one port, health, metrics, logs, shutdown. This file imports only small modules, because every command
 * of the CLI loads it. {@link loadDaemon} loads the rest, with the node and its libraries.
 */
export { homePath, pathFrom, readConfigFile } from './config-file.ts'
export { decodeChunks, decodeInput, parseJson } from './input-text.ts'
export { processHost, type ServerHost } from './host.ts'
export { resolveServerOptions, type ServerOptions, type ServerOptionSources } from './options.ts'
export { prettyLine } from './pretty-log.ts'
export { readPeers } from './setting-values.ts'
export { settingNames, settings } from './settings.ts'
export { version } from './version.ts'

/** Loads `runServer` and everything that it needs. */
export function loadDaemon(): Promise<typeof import('./daemon.ts')> {
  return import('./daemon.ts')
}
