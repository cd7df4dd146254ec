/**
 * Conflict-free replicated data types, and documents made of them. Start with {@link Doc}, which exchanges operations.
 * A {@link Store} exchanges states instead.
 */
export { cellTypes, Doc, Store } from './index.ts'
// oxfmt-ignore
export type {
  Anchor, Change, DocBoundedCounter, DocCounter, DocFlag, DocList, DocMap, DocMovableList, DocMultiValue, DocOptions,
  DocRegister, DocSet, DocText, DocTree, Dot, Edit, FencePatch, MapPatch, MarkedSpan, MarkOptions, MarksPatch,
  NamedMark, Patch, Places, RichSpan, SequencePatches, SetPatch, TreeNode, TreePatch, UndoStack, ValuePatch, Version,
} from './index.ts'
