/**
 * The exports of `nitrostate/crdt`: conflict-free replicated data types, and documents made of them.
 *
 * Start with {@link Doc}. The lower-level exports identify an operation in two ways. A dot is its replica and its
 * sequence number there, and is the same everywhere. An LV (local version) is its position in the order in which one
 * copy of the document has received its operations.
 */
// oxfmt-ignore
export {
  CausalGraph, cellTypes, Context, differenceOf, Doc, documentHasFractions, hasFractions, HybridClock, Ledger,
  ledgerEventsMax, ledgerSpansMax, maxOperations, patchesBetween, quietMoment, sameFrontier, Store,
} from './index.ts'
// oxfmt-ignore
export type {
  Action, Anchor, Cell, CellType, Change, Compress, Decompress, DocBoundedCounter, DocCounter, DocFlag, DocList, DocMap,
  DocMovableList, DocMultiValue, DocOptions, DocRegister, DocSet, DocText, DocTree, Dot, Edit, Expand, FencePatch,
  Judged, Kind, MapPatch, MarkedSpan, MarkOptions, MarksPatch, NamedMark, Op, OpShape, Origin, Past, Patch, Places,
  QuietMoment, ReplicaId, RichSpan, SequencePatches, SetPatch, Side, Span, Stamp, Step, TreeNode, TreePatch, UndoStack,
  ValuePatch, Version, VersionVector,
} from './index.ts'
