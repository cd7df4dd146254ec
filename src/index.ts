/// <reference types="node" preserve="true" />
/**
 * NitroState: a consensus-backed distributed state engine.
 *
 * `openNode` embeds a node, `connect` reaches a cluster from outside; both give the same `store`, `leases`, `session`
 * and `programs`. The functions make conditions and operations for transactions.
 */
export * from './everywhere.ts'
export { connect } from './client/environment/index.ts'
export type { EntryOptions } from './client/environment/index.ts'
export type { Client, ClientIdentity, ConnectOptions, DeviceKey, DeviceKeys, Identity } from './client/index.ts'
export { anonymous, openNode, ownerOf, restoreSnapshot } from './node/index.ts'
export type { DirectoryOwner, Node, NodeFor, NodeOptions } from './node/index.ts'
