/// <reference types="node" preserve="true" />
/**
 * The main entry point, which embeds a node or connects to a cluster, for keys, locks, queues, documents and programs.
 *
 * {@link openNode} returns a {@link Node}, and {@link connect} returns a {@link Client}. Both have a {@link Store} for
 * keys and documents, {@link Sync} for locks and elections, {@link Leases}, {@link Programs} and {@link Admin}.
 * Functions such as {@link key} and {@link put} build the conditions and operations of transactions.
 */
export * from './web.ts'
// This takes the place of the `connect` for browsers.
export { connect } from './client/environment/index.ts'
export type { EntryOptions } from './client/environment/index.ts'
export type { ClientIdentity, Identity, ReceiptedRequest, VerifyOptions } from './client/index.ts'
export { anonymous, openNode, ownerOf, recoverCluster, restoreSnapshot, saveSnapshot } from './node/index.ts'
// Through the node's index, which is also loaded by `import()`, the bundle would export this name twice.
export { handleShutdown } from './node/shutdown/shutdown.ts'
export type { ShutdownOptions } from './node/shutdown/shutdown.ts'
export type { RecoverOptions, RecoverResult, RestoreOptions, RestoreResult } from './node/index.ts'
export type { SaveSnapshotOptions, SaveSnapshotResult } from './node/index.ts'
export { FinalError } from './queues/index.ts'
export type { BackoffOptions, Context } from './messages/index.ts'
// oxfmt-ignore
export type {
  AddedJob, AddJobOptions, Job, JobOptions, JobPage, JobPageOptions, JobState, NewJob, Queue, QueueOptions, QueueStatus,
  QueueWorker, StoredJob, WorkOptions,
} from './queues/index.ts'
export type { BackupOptions, DirectoryOwner, Node, NodeFor, NodeOptions, ThreadNodeOptions } from './node/index.ts'
