/**
 * Making changes again on another document. Web pages load it later. The document is listed, too, so that bundlers keep it in one piece.
 */
export * from './document.ts'
export { patchesBetween } from './doc/patches-between.ts'
export { Redoer, redo } from './doc/redo.ts'
export type { FloorCheck } from './doc/exchange.ts'
export {
  floorOf,
  wireSpansOf,
  hasPastOf,
  headsOf,
  spansIn,
  spansLackedBy,
  spansOfWriter,
  updateOfSpans,
} from './doc/exchange.ts'
