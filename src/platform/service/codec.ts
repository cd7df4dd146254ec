/**
 * Exports for code that manages services without running an app: call permissions, registry entries, the fields of
 * input schemas, streams, queues and records. All of them also run in a browser.
 */
export { allowCalls, forbidCalls, withoutDiscoveryPermissions } from './auth/grants.ts'
export { callPermission, callTargetOf } from './auth/permission.ts'
export { decodeEntry, drainMsOfEntry, servicesPrefix } from './discovery/entry.ts'
export { fieldsOf, isSwitch, shapeOf } from './definition/shape.ts'
export type { Field, Shape } from './definition/shape.ts'
export type { Description, EndpointDescription } from './definition/describe.ts'
export { isDate, newDate } from '../../messages/codec.ts'
export { decodeMsgpack } from '../../messages/codec.ts'
export type { CountedJobs, JobState, QueueStatus, StoredJob } from '../../queues/codec.ts'
export { QueueInspector, fromStored, jobStates, listQueues, toStored } from '../../queues/codec.ts'
export type { Found, RecordQuery, Stored } from './records/api.ts'
export { tablePrefix, tablesPrefix } from './records/engine.ts'
export { TableInspector } from './records/inspector.ts'
export type { TableSummary } from './records/inspector.ts'
export { fullName } from './streams/backend.ts'
export { discardDeadLetters, droppedDeadLetters, pendingDeadLetters, retryDeadLetters } from './streams/dead-letters.ts'
export {
  assignmentName,
  assignmentsPrefix,
  deadLettersName,
  isConsumerAssignment,
  originOf,
} from './streams/derived-names.ts'
export { positionOf } from './streams/reader.ts'
export { errorCodeHeader, errorFromFields, readTaggedLines, taggedType } from './http/tagged-lines.ts'
