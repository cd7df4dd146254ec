/** Job queues, as nodes, clients and apps use them. */
export type {
  AddJobOptions,
  AddedJob,
  Job,
  JobOptions,
  JobPage,
  JobPageOptions,
  JobState,
  NewJob,
  Queue,
  QueueOptions,
  QueueStatus,
  QueueWorker,
  StoredJob,
  WorkOptions,
} from './api.ts'
export { FinalError } from './final-error.ts'
export type { QueueHost } from './context.ts'
export { HostedQueues } from './hosted.ts'
export type { HostedPorts } from './hosted.ts'
export { Queues } from './queues.ts'
