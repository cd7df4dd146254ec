/**
 * Plausible bugs in the CRDT library, as source patches. A law must detect each. `among` selects the laws to run, by a
 * substring of their description.
 */

/** One injected bug. */
export interface Mutant {
  readonly name: string
  readonly file: string
  /** Must occur exactly once in the file. */
  readonly find: string
  readonly replace: string
  readonly among: string
}

/** Mutants for every part: the kernel, each family of types, text order, documents, encoding and compaction. */
export const mutants: readonly Mutant[] = [
  // kernel
  {
    name: 'a join drops what both hold',
    file: 'crdt/kernel/entries.ts',
    find: 'if (order === 0 || !seenThere.covers(entry.rid, entry.seq)) keep(entry)',
    replace: 'if (!seenThere.covers(entry.rid, entry.seq)) keep(entry)',
    among: 'multi-value',
  },
  {
    name: 'a join takes back in what was removed here',
    file: 'crdt/kernel/entries.ts',
    find: 'if (!seenHere.covers(entry.rid, entry.seq)) {',
    replace: 'if (seenHere !== undefined) {',
    among: 'multi-value',
  },
  {
    name: 'an operation removes only the first of the entries it has seen',
    file: 'crdt/kernel/entries.ts',
    find: 'if (past.covers(entry.next.rid, entry.next.seq)) entry.next = entry.next.next',
    replace: 'if (past === undefined) entry.next = entry.next.next',
    among: 'multi-value',
  },
  {
    name: 'the earlier of two concurrent writes wins',
    file: 'crdt/kernel/entries.ts',
    find: 'if (entry.high > best.high ||',
    replace: 'if (entry.high < best.high ||',
    among: 'S1   register',
  },
  {
    name: 'a delta does not say which dot it made',
    file: 'crdt/kernel/store.ts',
    find: '    delta.context.add(op.rid, op.seq)\n',
    replace: '',
    among: 'counter',
  },
  {
    name: 'a delta does not say what it removed',
    file: 'crdt/kernel/cell.ts',
    find: '    this.into.add(rid, seq)\n',
    replace: '',
    among: 'L5',
  },
  {
    name: 'a join forgets the context of the other',
    file: 'crdt/kernel/store.ts',
    find: '    this.context.join(other.context)\n',
    replace: '',
    among: 'L1',
  },
  {
    name: 'a fence that arrives does not raise the epoch',
    file: 'crdt/kernel/store.ts',
    find: 'if (root.epoch > place.epoch) place.raise(root.epoch)',
    replace: 'if (root.epoch > place.epoch + 9) place.raise(root.epoch)',
    among: 'L7',
  },
  {
    name: 'what was done under a lower epoch is joined all the same',
    file: 'crdt/kernel/store.ts',
    find: 'if (root.epoch === place.epoch) this.joinPlace',
    replace: 'if (root.epoch <= place.epoch) this.joinPlace',
    among: 'L7',
  },
  // types
  {
    name: 'a reset of a counter also takes what it had not seen',
    file: 'crdt/types/counter.ts',
    find: 'else this.rebuild((rid, seq) => !past.covers(rid, seq))',
    replace: 'else this.rebuild(() => false)',
    among: 'counter',
  },
  {
    name: 'adding up the stable additions of a counter loses all but the last',
    file: 'crdt/types/counter.ts',
    find: 'sum = addAmounts(sum, amount)\n            newest = seq',
    replace: 'sum = amount\n            newest = seq',
    among: 'G1   counter',
  },
  {
    name: 'a transfer of rights leaves them with the giver, too',
    file: 'crdt/types/bounded-counter.ts',
    find: 'const taken = [rid, negated(amount)] as const',
    replace: 'const taken = [rid, 0] as const',
    among: 'bounded counter',
  },
  {
    name: 'an enable wins on the disable-wins flag',
    file: 'crdt/types/flags.ts',
    find: 'if (!entry.value) return false\n    return this.entries !== undefined',
    replace: 'if (entry.value) return true\n    return false',
    among: 'S1   disable-wins',
  },
  {
    name: 'a disable is forgotten before everybody has it',
    file: 'crdt/types/flags.ts',
    find: 'if (this.onlyDisables() && allCovered(this.entries, stable))',
    replace: 'if (this.onlyDisables() && stable !== undefined)',
    among: 'G1   disable-wins',
  },
  {
    name: 'a remove is forgotten before everybody has it',
    file: 'crdt/types/sets.ts',
    find: 'return allCovered(entries, stable) ? undefined : entries',
    replace: 'return stable === undefined ? entries : undefined',
    among: 'G1   remove-wins',
  },
  {
    name: 'an addition wins on the remove-wins set',
    file: 'crdt/types/sets.ts',
    find: 'if (!entry.value) return false\n    return entries !== undefined',
    replace: 'if (entry.value) return true\n    return false',
    among: 'S1   remove-wins',
  },
  {
    name: 'a reset of a map takes only one key',
    file: 'crdt/types/map.ts',
    find: 'return op.kind === mapOps.reset ? undefined : op.key',
    replace: 'return op.key',
    among: 'map',
  },
  {
    name: 'moves of a tree are ordered by replica and not by time',
    file: 'crdt/types/tree-move.ts',
    find: 'return a.high - b.high || a.low - b.low || a.rid - b.rid || a.seq - b.seq',
    replace: 'return a.rid - b.rid || a.seq - b.seq',
    among: 'S1   tree',
  },
  {
    name: 'a move of a tree that comes late is done last',
    file: 'crdt/types/tree-log.ts',
    find: 'const at = this.search(late.sort(compareMoves)[0] as Move)',
    replace: 'const at = log.length',
    among: 'tree',
  },
  // order of text
  {
    name: 'the right origin of an insertion is never a deleted character',
    file: 'crdt/text/walker.ts',
    find: 'while (more && tree.current === 0) more = tree.toNextRow()',
    replace: 'while (more && tree.current !== 1) more = tree.toNextRow()',
    among: 'T1   text',
  },
  {
    name: 'the greater replica stands left where insertions tie',
    file: 'crdt/text/walker.ts',
    find: 'const order = rid - this.replicaOf(other)',
    replace: 'const order = this.replicaOf(other) - rid',
    among: 'T1   text',
  },
  {
    name: 'concurrent insertions at one place stand in the order of their arrival',
    file: 'crdt/text/walker.ts',
    find: 'return order === 0 ? this.graph.compare(lv, other) < 0 : order < 0',
    replace: 'return lv < other',
    among: 'document with a text',
  },
  {
    name: 'the scan for a place ignores right origins',
    file: 'crdt/text/walker.ts',
    find: 'if (!scanning) tree.save()',
    replace: 'tree.save()',
    among: 'T1   text',
  },
  {
    name: 'the walker does not retreat over what an author did not know',
    file: 'crdt/text/walker.ts',
    find: '    this.shift(aOnly, -1)\n',
    replace: '',
    among: 'document with a text',
  },
  {
    name: 'a character that two delete goes twice',
    file: 'crdt/text/walker.ts',
    find: 'if (wasThere) sink.deleted(end, size)',
    replace: 'if (size > 0) sink.deleted(end, size)',
    among: 'document with a text',
  },
  // storage of text
  {
    name: 'of two full chunks only the one behind the place is split',
    file: 'crdt/text/rope.ts',
    find: 'while (this.leaf.length + count > chunkSize) {',
    replace: 'if (this.leaf.length + count > chunkSize) {',
    among: 'document with a text',
  },
  {
    name: 'a chunk of the journal that was closed ends before its last operation',
    file: 'crdt/doc/journal.ts',
    find: 'as Chunk).last < from',
    replace: 'as Chunk).last <= from',
    among: 'document with a map',
  },
  // documents
  {
    name: 'events that are known are taken in once more',
    file: 'crdt/doc/receive.ts',
    find: '    if (offset < known) continue\n',
    replace: '',
    among: 'document with a counter',
  },
  {
    name: 'a bundle does not wait for the parents of others',
    file: 'crdt/doc/receive.ts',
    find: 'return missingForSpan(graph, only, graph.nextSeq(only.rid))',
    replace: 'return missingForSpan(graph, { ...only, parents: [] }, graph.nextSeq(only.rid))',
    among: 'document with a register',
  },
  {
    name: 'a difference does not wait for the parents of others',
    file: 'crdt/doc/receive.ts',
    find: 'missingForSpan(graph, span, next, ahead)',
    replace: 'missingForSpan(graph, { ...span, parents: [] }, next, ahead)',
    among: 'C2   document',
  },
  {
    name: 'a patch of a map key compares with the newest value instead of the first',
    file: 'crdt/doc/patches.ts',
    find: 'if (!before.keys.has(key)) before.keys.set(key, content.shown(key))',
    replace: 'before.keys.set(key, content.shown(key))',
    among: 'C5   document with a map',
  },
  {
    name: 'compaction forgets what only this replica has',
    file: 'crdt/doc/base.ts',
    find: 'seq < (version.get(rid) ?? 0) ||',
    replace: 'seq >= 0 ||',
    among: 'G1   document',
  },
  {
    name: 'an event is taken for one that has seen what was compacted',
    file: 'crdt/doc/compaction-frontier.ts',
    find: 'return this.heads.every(',
    replace: 'return this.heads.length >= 0 || this.heads.every(',
    among: 'G2   document with a multi-value',
  },
  {
    name: 'to have seen one of the last events compacted is enough',
    file: 'crdt/doc/compaction-frontier.ts',
    find: 'return this.heads.every(',
    replace: 'return this.heads.length === 0 || this.heads.some(',
    among: 'G2   document with a multi-value',
  },
  // undo
  {
    name: 'a unit comes back although somebody else has deleted it, too',
    file: 'crdt/text/deletion-counts.ts',
    find: 'const last = data[first] === 1',
    replace: 'const last = (data[first] as number) > 0',
    among: 'U2   document with a text',
  },
  {
    name: 'a restore is no less of a deletion when the walker goes back',
    file: 'crdt/text/walker.ts',
    find: 'kind === opKind.restore ? -by : by',
    replace: 'kind === opKind.insert ? -by : by',
    among: 'C1   document with a list',
  },
  {
    name: 'what comes back where it was forgotten has no content',
    file: 'crdt/text/sequence.ts',
    find: 'this.copyStored(content + (back ? count - 1 - i : i), place + i)',
    replace: 'this.copyStored(place + i, place + i)',
    among: 'G2   document with a text',
  },
  {
    name: 'a mark that was undone still counts',
    file: 'crdt/text/rich-text.ts',
    find: '      if (this.isUndone(mark.lv)) continue\n',
    replace: '',
    among: 'U1   document with a marked text',
  },
  {
    name: 'a value that was undone still counts in a movable list',
    file: 'crdt/list/movable.ts',
    find: '      if (this.slots.isUndone(lv)) continue\n',
    replace: '',
    among: 'U3   document with a movable list',
  },
  {
    name: 'typing that somebody deleted is not undone when that is',
    file: 'crdt/text/reversal.ts',
    find: '    const kind = isShown(log, tree, named)',
    replace:
      '    if (log.isInsert(named) && !isShown(log, tree, named)) continue\n    const kind = isShown(log, tree, named)',
    among: 'U2   document with a list',
  },
  {
    name: 'undo of a key forgets what others have set meanwhile',
    file: 'crdt/doc/cell-undo.ts',
    find: 'return (!own || (done && lv < end))',
    replace: 'return done && lv < end',
    among: 'U3   document with a map:',
  },
  {
    name: 'undo in a tree overlooks what others have done meanwhile',
    file: 'crdt/doc/tree-undo.ts',
    find: 'if (alone ||',
    replace: 'if (rows.length >= 0 || alone ||',
    among: 'U3   document with a tree',
  },
  {
    name: 'an undo that finds nothing to do is no step',
    file: 'crdt/doc/undo.ts',
    find: 'if (!this.kept) this.keep()',
    replace: '',
    among: 'U1   document with a enable-wins',
  },
  {
    name: 'nobody tells that text at a growing edge is marked',
    file: 'crdt/text/mark-tracker.ts',
    find: 'if (this.edges.includes(position)) return false',
    replace: 'if (this.edges.length === 0) return false',
    among: 'C5   document with a marked text',
  },
  // encoding
  {
    name: 'bytes after the end of a store are read over',
    file: 'crdt/kernel/store.ts',
    find: 'if (reader.remaining > 0) throw notCanonical(`${reader.remaining} bytes left over`)',
    replace: '',
    among: 'D1',
  },
  {
    name: 'a flag of any byte but 1 is false',
    file: 'crdt/types/payloads.ts',
    find: "    if (byte > 1) throw notCanonical('a flag that is neither 0 nor 1')\n",
    replace: '',
    among: 'D1   disable-wins',
  },
  {
    name: 'a context writes the ends of its ranges one too far',
    file: 'crdt/kernel/context.ts',
    find: 'writer.uint((list[i + 1] as number) - (list[i] as number) - 1)',
    replace: 'writer.uint((list[i + 1] as number) - (list[i] as number))',
    among: 'L6e',
  },
  // ledger and rebasing
  {
    name: 'a ledger does not miss the event right after the last known one',
    file: 'crdt/doc/ledger.ts',
    find: 'if (parent.seq >= (ahead?.get(parent.rid)',
    replace: 'if (parent.seq > (ahead?.get(parent.rid)',
    among: 'K2',
  },
  {
    name: 'a ledger takes deletions of any length',
    file: 'crdt/doc/ledger.ts',
    find: 'if (reach > (isLarge ? this.bytes : Math.min(maxBeyondEnd, this.bytes)))',
    replace: 'if (reach < 0)',
    among: 'K4',
  },
  {
    name: 'a ledger forgets where the history of a document begins',
    file: 'crdt/doc/ledger.ts',
    find: 'this.isCompacted = frontier.size > 0',
    replace: 'this.isCompacted = frontier.size < 0',
    among: 'K3',
  },
  {
    name: 'an event has just the parents that its author names',
    file: 'crdt/graph/ancestry.ts',
    find: 'if (graph.isFrontier(named)) return named',
    replace: 'if (named !== undefined) return named',
    among: 'K1',
  },
  {
    name: 'the left neighbour of a unit is not found in the leaf before',
    file: 'crdt/text/span-tree.ts',
    find: '    this.row = this.counts[node] as number\n',
    replace: '    this.row = 1\n',
    among: 'R3   shared changes of a text',
  },
  {
    name: 'a change of a sequence is missed at the border of two blocks of the index',
    file: 'crdt/rebase/sequence-index.ts',
    find: '(block + 1) * size)',
    replace: '(block + 1) * size - 1)',
    among: 'R3   shared changes of a map of sequences',
  },
  {
    name: 'the fractions of a set are not in the version of a base',
    file: 'crdt/types/sets.ts',
    find: '    for (const key of this.keys.keys()) tallyElement(key)\n',
    replace: '',
    among: 'add-wins set',
  },

  // snapshots
  {
    name: 'a ground loses the last character',
    file: 'crdt/text/sequence.ts',
    find: 'if (!tree.deleted) ranges.push([tree.id, tree.id + tree.rest])',
    replace: 'if (!tree.deleted) ranges.push([tree.id, tree.id + tree.rest - (tree.rest > 5 ? 1 : 0)])',
    among: 'G3   document with a text:',
  },
  {
    name: 'a ground forgets the names of what others wrote',
    file: 'crdt/graph/snapshot.ts',
    find: 'runs[runs.length - 1] = { ...last, length: last.length + length }',
    replace: 'runs[runs.length - 1] = { ...last, seq: last.seq + 1, length: last.length + length }',
    among: 'G3   document with a list:',
  },
  {
    name: 'a ground leaves marks on deleted text',
    file: 'crdt/text/rich-text.ts',
    find: 'return this.visibleRanges(lv, lv + 1).length > 0 ? 2 * position : 2 * position + 1',
    replace: 'return lv >= 0 ? 2 * position : 0',
    among: 'G3   document with a marked text:',
  },
  {
    name: 'a ground leaves out the places that concurrent moves have hidden',
    file: 'crdt/list/slots.ts',
    find: 'if (!hidden.has(slot)) continue',
    replace: 'if (!hidden.has(slot) || place > 0) continue',
    among: 'G3   document with a crowded movable list:',
  },
  {
    name: 'a floor rises above an edit that is taken back',
    file: 'crdt/doc/settle.ts',
    find: 'if (isHere && named < count) first',
    replace: 'if (isHere && named < 0) first',
    among: 'G3   document with a text and undo',
  },
  {
    name: 'an operation leaves in place what is forgotten',
    file: 'crdt/doc/causal-past.ts',
    find: ' || this.graph.isForgotten(rid, seq)',
    replace: '',
    among: 'G3   document with a tree',
  },
]
