/** The CRDT internals that `src/documents` uses for syncing. The package does not export them. */
export { copyContent } from './doc/copy-content.ts'
export { updateOfLast } from './doc/encode.ts'
export { fitsOneUpdate } from './doc/ledger.ts'
export type { FrontierCheck } from './doc/exchange.ts'
export {
  frontierCheckOf,
  hasPastOf,
  headsOf,
  spansIn,
  spansLackedBy,
  spansOfWriter,
  updateOfSpans,
  wireSpansOf,
} from './doc/exchange.ts'
export { latestMsIn, latestMsOf } from './doc/times.ts'
