/** What other processes that run until they are stopped share with the server. Unlike `index.ts` it loads nothing of the engine. */
export { homePath } from './config-file.ts'
export { processHost } from './host.ts'
export { decodeInput } from './input-text.ts'
export { asTyped, namesCommand } from './invocation.ts'
export { prettyLine } from './pretty-log.ts'
export { nextStop, stopWithin } from './shutdown.ts'
export { type Notify, Supervisor } from './supervisor.ts'
export { version } from './version.ts'
