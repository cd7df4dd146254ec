/** The entry point `nitrostate/bullmq`. It keeps the queues of BullMQ 6 in a cluster, in place of Redis. */
export { type BullmqBackendOptions, bullmqBackend } from './factory.ts'
export type { BullmqCluster } from './connection.ts'
