/** Conflict-free replicated data types, and documents made of them. Start with {@link Doc}. */
export { cellTypes, Doc, Store } from './index.ts'
// oxfmt-ignore
export type {
  Action, Anchor, Cell, CellType, Change, Compress, Decompress, DocBoundedCounter, DocCounter, DocFlag, DocList, DocMap,
  DocMovableList, DocMultiValue, DocOptions, DocRegister, DocSet, DocText, DocTree, Dot, Edit, Expand, FencePatch,
  MapPatch, MarkedSpan, MarkOptions, MarksPatch, NamedMark, Origin, Patch, Places, RichSpan, SequencePatches, SetPatch,
  Side, Stamp, Step, TreeNode, TreePatch, UndoStack, ValuePatch, Version,
} from './index.ts'
