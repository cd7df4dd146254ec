/**
 * The deployment operations of the CLI and the dashboard, implemented as reads and writes of keys. Nothing here needs
 * Node.
 */
export { checkServiceId, releaseSpecAfter, wantedAfter } from './change.ts'
export type { Change, ReleaseSpec } from './change.ts'
export { settingNames } from './file-settings.ts'
export {
  drain,
  waitUntilDrained,
  resumeAfterRestore,
  hostsIn,
  readHosts,
  resume,
  isPausedAfterRestore,
  unplacedServices,
} from './hosts.ts'
export type { HostState } from './hosts.ts'
export { addNamespace, developerRole, readNamespaces, removeNamespace } from './namespaces.ts'
export type { DeployPorts, UploadPorts } from './ports.ts'
export { noSuchService, readReleases, readService, readServices, servicesIn, valueOf } from './reading.ts'
export type { Instance, ServiceState } from './reading.ts'
export { amend, deploy, remove } from './releases.ts'
export type { DeployResult } from './releases.ts'
export { waitForRemoval, waitForRollout } from './waiting.ts'
export { causeOf, conditionOf, crashLoopOf, readyOf, sourceText, stateText } from './status.ts'
export type { Condition } from './status.ts'
