/// <reference types="node" preserve="true" />
/** Entry point for connecting Node programs to a cluster by addresses, a data directory, an identity file or an invite. */
export { connect, identityAt } from './connect.ts'
export type { EntryOptions } from './connect.ts'
export { openIdentity } from './open-identity.ts'
export { ensureIdentity } from './service-identity.ts'
