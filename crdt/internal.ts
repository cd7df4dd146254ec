/** The CRDT internals that `src/documents` and the state machine use for syncing. The package does not export them. */
export { spansIn } from './codec/spans.ts'
export { copyContent } from './doc/copy-content.ts'
export { updateOfLast } from './doc/encode.ts'
export { encodeAt } from './doc/encode-at.ts'
export { fitsOneUpdate } from './doc/ledger.ts'
export type { FrontierCheck } from './doc/exchange.ts'
export {
  frontierCheckIn,
  frontierCheckOf,
  hasPastOf,
  headsOf,
  spansLackedBy,
  spansOfWriter,
  updateOfSpans,
  wireSpansOf,
} from './doc/exchange.ts'
export { latestMsIn, latestMsOf } from './doc/times.ts'
export { Rebaser } from './rebase/rebaser.ts'
export type { RebaserOptions } from './rebase/rebaser.ts'
export { settleRetaining } from './rebase/retention.ts'
export type { Retention } from './rebase/retention.ts'
export { StoredRivals } from './rebase/stored-rivals.ts'
export { Substitutes, pad, paddingWriters, substitutesIn } from './rebase/substitutes.ts'
export type { EventRange, WrittenRange } from './rebase/transfer.ts'
export { isSubstituteId, ordinaryId } from './rebase/writer-ids.ts'
