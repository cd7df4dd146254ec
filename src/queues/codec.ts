/** Reads and manages queues without running jobs. All of it also runs in a browser. */
export type { JobState, QueueStatus, StoredJob } from './api.ts'
export type { CountedJobs } from './inspector.ts'
export { QueueInspector, fromStored, jobStates, listQueues, toStored } from './inspector.ts'
export { UnservedQueues, nameOf, namespaceOf } from './unserved.ts'
