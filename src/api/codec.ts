/**
 * Internal exports for the implementations of the public API. They are separate from `index.ts`, whose exports are all
 * public.
 */
export * from './options.ts'
export { latestBackupStatus } from './backup-summary.ts'
export { check, formatIssues, invalidInput, isPromise } from './schema-check.ts'
export {
  type BftSummary,
  bftRole,
  currentEvidence,
  largestGroup,
  runsBft,
  summarizeBft,
  votesText,
} from './bft-status.ts'
export { checkedWatches, clipped } from './report-shapes.ts'
export {
  type Headroom,
  type Headrooms,
  decodeHeadrooms,
  encodeHeadrooms,
  headroomQuestion,
  spareMax,
} from './headroom.ts'
export { LateCommands, whenOrdered } from './late-commands.ts'
export { checkedStatus } from './status.ts'
export { inviteRequestOf, isStandingInvite } from './invite-request.ts'
export { deviceInfoOf } from './device-info.ts'
