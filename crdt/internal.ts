/** What `src/documents` needs beyond the public list. It is no export of the package. */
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
