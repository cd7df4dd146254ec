/// <reference types="node" preserve="true" />
/**
 * NitroState: a consensus-backed distributed state engine. This is the package's entry point for Node.
 *
 * `openNode` embeds a node, and `connect` connects to a cluster as a client. Both provide the same `store`, `leases`,
 * `session` and `programs`. Functions such as `key` and `put` build the conditions and operations of transactions.
 */
export * from './shared-exports.ts'
export { connect } from './client/environment/index.ts'
export type { EntryOptions } from './client/environment/index.ts'
export type { Client, ClientIdentity, ConnectOptions, DeviceKey, DeviceKeys, Identity, Signer } from './client/index.ts'
export type { ReceiptedRequest, VerifyOptions } from './client/index.ts'
export { anonymous, openNode, ownerOf, recoverCluster, restoreSnapshot } from './node/index.ts'
export type { BackupOptions, DirectoryOwner, Node, NodeFor, NodeOptions, ThreadNodeOptions } from './node/index.ts'
