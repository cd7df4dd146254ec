/** The CRDT internals that `src/documents` uses for syncing. The package does not export them. */
export { updateOfLast } from './doc/encode.ts'
export type { FloorCheck } from './doc/exchange.ts'
export {
  floorOf,
  hasPastOf,
  headsOf,
  spansIn,
  spansLackedBy,
  spansOfWriter,
  updateOfSpans,
  wireSpansOf,
} from './doc/exchange.ts'
