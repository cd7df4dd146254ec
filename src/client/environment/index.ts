/// <reference types="node" preserve="true" />
/** The way into a cluster for programs of Node: addresses, an identity file or an invite. */
export { connect, identityAt } from './connect.ts'
export type { EntryOptions } from './connect.ts'
export { keepIdentity } from './service-identity.ts'
