/**
 * Entry point for the lightweight parts of the server daemon: options, settings, shutdown and text formatting. Every
 * CLI command loads this file. The parts that need pino, prom-client and the etcd gateway are exported by `daemon.ts`.
 */
export { homePath, pathFrom, readConfigFile } from './config-file.ts'
export { parseJson } from './parse-json.ts'
export { readInvite } from './secret-file.ts'
export { processHost, type ServerHost } from './host.ts'
export { asTyped, namesCommand, withoutNames } from './invocation.ts'
export { resolveServerOptions, type ServerOptions, type ServerOptionSources } from './options.ts'
export { prettyLine } from './pretty-log.ts'
export { readPeers } from './setting-values.ts'
export { settingNames, settings } from './settings.ts'
export { shellLine } from './shell.ts'
export { millisecondsOf, timeUnits } from './durations.ts'
export { bareSizeMin, bytesOf, sizeUnits } from './sizes.ts'
export { nextStop, stopWithin } from './shutdown.ts'
export { type Notify, ReadinessNotifier } from './sd-notify.ts'
export { version } from '../../base/index.ts'
export { readTimeout } from './setting-values.ts'
