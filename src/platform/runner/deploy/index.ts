/**
 * The deployment operations of the CLI and the dashboard, implemented as reads and writes of keys. Nothing here needs
 * Node.
 */
export { checkPlace } from './change.ts'
export type { Change } from './change.ts'
export { drain, emptied, endStandstill, hostsIn, readHosts, resume, standsStill, withoutRoom } from './hosts.ts'
export type { HostState } from './hosts.ts'
export { addNamespace, developerRole, readNamespaces, removeNamespace } from './namespaces.ts'
export type { DeployPorts, UploadPorts } from './ports.ts'
export { noSuchService, readReleases, readService, readServices, servicesIn, valueOf } from './reading.ts'
export type { Instance, ServiceState } from './reading.ts'
export { amend, deploy, remove } from './releases.ts'
export type { Deployed } from './releases.ts'
export { gone, settled } from './waiting.ts'
export { causeOf, conditionOf, readyOf, sourceText } from './words.ts'
export type { Condition } from './words.ts'
