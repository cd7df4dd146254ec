/**
 * The exports of `nitrostate/crdt`: conflict-free replicated data types, and documents made of them.
 *
 * Start with {@link Doc}. The lower-level exports identify an operation in two ways. A dot is its replica and its
 * sequence number there, and is the same everywhere. An LV (local version) is its position in the order in which one
 * copy of the document has received its operations.
 */
export { Doc } from './doc/doc.ts'
export type { DocOptions, Version } from './doc/doc.ts'
export type { Change, Origin } from './doc/core.ts'
export { patchesBetween } from './doc/patches-between.ts'
export { differenceOf } from './doc/difference.ts'
export type { Compress, Decompress } from './doc/envelope.ts'
export type { DocBoundedCounter, DocCounter, DocFlag, DocMultiValue, DocRegister, DocSet } from './doc/handle.ts'
export { ledgerSpansMax } from './codec/spans.ts'
export { hasFractions } from './codec/update.ts'
export { documentHasFractions } from './doc/envelope.ts'
export { Ledger, ledgerEventsMax } from './doc/ledger.ts'
export type { Judged } from './doc/ledger.ts'
export type { DocMovableList } from './doc/movable-handle.ts'
export type { FencePatch, MapPatch, MarksPatch, Patch } from './doc/patches.ts'
export type { SequencePatches, SetPatch, TreePatch, ValuePatch } from './doc/patches.ts'
export type { DocMap, Kind, Places } from './doc/places.ts'
export { Redoer, redo } from './doc/rebase.ts'
export { quietMoment } from './doc/critical-version.ts'
export type { QuietMoment } from './doc/critical-version.ts'
export type { DocList, DocText } from './doc/sequence-handles.ts'
export type { Edit } from './doc/sequence.ts'
export type { DocTree } from './doc/tree-handle.ts'
export type { UndoStack } from './doc/undo.ts'
export type { Anchor, Side } from './text/anchors.ts'
export type { Expand, MarkedSpan, NamedMark } from './text/marks.ts'
export type { MarkOptions, RichSpan } from './text/rich-text.ts'
export type { TreeNode } from './types/tree.ts'

// The kernel, for programs that keep state and contexts themselves.
export { Store } from './kernel/store.ts'
export type { Action, Stamp } from './kernel/store.ts'
export { Context } from './kernel/context.ts'
export { HybridClock } from './kernel/hlc.ts'
export type { Cell, CellType } from './kernel/cell.ts'
export type { Step } from './kernel/container.ts'
export type { Past, ReplicaId } from './kernel/dot.ts'
export type { Op, OpShape } from './kernel/op.ts'
export { cellTypes } from './types/index.ts'

// The graph of events, for programs that keep texts themselves.
export { CausalGraph, maxOperations } from './graph/graph.ts'
export type { Dot, Span, VersionVector } from './graph/graph.ts'
export { sameFrontier } from './graph/walk.ts'
