/**
 * Entry point for the client protocol: message codecs, and the classes that retry commands, queries and watches over an
 * unreliable channel.
 */
export {
  CommandBatchWriter,
  forEachCommand,
  forEachQuery,
  QueryBatchWriter,
  type QueryRequest,
  type TaggedVisitor,
} from './batches.ts'
export { adminCalls, newestFlag } from './calls/admin.ts'
export { type ControlCalls, callRow, controlCalls, isControlCall } from './calls/all.ts'
export { type RightsQueries, certificateOf, rightsCalls, userCalls } from './calls/auth.ts'
export type { internalCalls } from './calls/internal.ts'
export {
  type CallSender,
  createAuth,
  createClusterAdmin,
  createRightsQueries,
  createTrust,
  methodNameOf,
} from './calls/methods.ts'
export type { CallRow } from './calls/row.ts'
export type { trustCalls } from './calls/trust.ts'
export type { CommandChannel, CommandOwner, QueryChannel } from './channel.ts'
export { CommandSession, type CommandSessionOptions } from './command-session.ts'
export {
  type Call,
  type CallParams,
  type CallValue,
  decodeCall,
  decodeReply,
  decodeStreamChunk,
  encodeCall,
  encodeReply,
  encodeStreamChunk,
  type Reply,
  type StreamChunk,
} from './envelopes.ts'
export { decodeError, encodeError, type ErrorRecord } from './errors.ts'
export { decodeLeaderHint, encodeLeaderHint, frameKinds, type LeaderHint } from './frames.ts'
export { type OwnerChallenge, type OwnerProof, type RoutedProof, ownerMessage } from './owner-proof.ts'
export { QueryRetrier, type QueryRetrierOptions, needsNewestState } from './query-retrier.ts'
export {
  MachineRequests,
  type PayloadReader,
  Request,
  Requests,
  errorOfResult,
  isRetryable,
  type RequestsOptions,
} from './requests.ts'
export { TagTable } from './tags.ts'
export { WatchChunk, type WatchChannel, type WatchPort, type WatchSink } from './watch-channel.ts'
export {
  readWatchRequests,
  readWatchUpdates,
  type WatchRequestHandler,
  WatchRequestWriter,
  type WatchUpdateHandler,
  WatchUpdateWriter,
  type WireWatchRequest,
} from './watch-frames.ts'
export { WatchSession, type WatchSessionOptions } from './watch-session.ts'
export { encodeMsgpack } from './msgpack.ts'
export { isTooOld, oldClientRefusal, oldMemberRefusal, oldestRelease, tooOld } from './old-releases.ts'
