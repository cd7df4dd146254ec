const uncheckedLog = {
  file: 'crdt/rebase/stored-rivals.ts',
  find: 'const added = spansIn(update)',
  replace: 'const added = []',
}

/** Mistakes in rebasing that the content checker must find. Each `find` occurs exactly once in its file. */
export const mutants = [
  {
    name: 'each device rebases only its own changes',
    file: 'src/documents/recovery.ts',
    find: 'const takesOver = !mayReturn',
    replace: 'const takesOver = false && !mayReturn',
  },
  {
    name: 'shared changes are rebased without a record',
    file: 'src/documents/rebase.ts',
    find: 'at <= lastThatLeft &&',
    replace: 'options.writer === undefined &&',
  },
  {
    name: 'rebased changes are committed without a condition',
    file: 'src/documents/rival-condition.ts',
    find: 'Math.max(1, revision)',
    replace: '0',
    // Otherwise the log makes up for this mistake.
    given: [uncheckedLog],
  },
  {
    name: 'a device takes a change from a peer that it has under other ids',
    file: 'src/documents/rooms/exchange.ts',
    find: 'if (hasRival(doc, [bytes]))',
    replace: 'if (false)',
  },
  {
    name: 'a stored change is applied beside its rebased form',
    file: 'src/documents/offline/persistence.ts',
    find: 'if (hasRival(doc, updates)) return false',
    replace: '',
  },
  {
    name: 'text that another device has rebased is not found',
    file: 'crdt/rebase/transfer.ts',
    find: 'return this.find(dot) ?? (',
    replace: 'return (',
  },
  {
    name: 'an insertion lands on the wrong side of its neighbour',
    file: 'crdt/rebase/units.ts',
    find: 'this.shownAt(right))) return afterLeft',
    replace: 'this.shownAt(right))) return Math.max(0, afterLeft - 1)',
  },
  {
    name: 'earlier writers are forgotten before 30 days have passed',
    file: 'crdt/rebase/reserved.ts',
    find: 'const daysKept = 31',
    replace: 'const daysKept = 29',
  },
  {
    name: 'an insertion splits a concurrent one',
    file: 'crdt/rebase/merge-order.ts',
    find: 'if (at !== undefined) return at',
    replace: 'if (at !== undefined) return Math.max(0, at - 1)',
  },
  {
    name: 'a fold does not keep the order of insertions',
    file: 'crdt/rebase/kept-order.ts',
    find: 'keepInSnapshot(then, key, best)',
    replace: '',
  },
  {
    name: 'a rebased insertion forgets its origins',
    file: 'crdt/rebase/origin-records.ts',
    find: 'if (mark.key === key)',
    replace: 'if (false)',
  },
  {
    name: 'rebased siblings are ordered by their new ids',
    file: 'src/documents/working-copy.ts',
    find: 'core.mayBeRebased = true',
    replace: '',
  },
  {
    name: 'a rebased element of a movable list goes beside its nearest neighbour',
    file: 'crdt/rebase/movable.ts',
    find: 'slot === lv ? this.gapInMerge(slot) : undefined',
    replace: 'undefined',
  },
  {
    name: 'a rebased move wins against all concurrent ones',
    file: 'crdt/rebase/movable.ts',
    find: 'this.isHiddenBy(slot, rival)',
    replace: 'false',
  },
  {
    name: 'a rebased value gets the time of the rebase',
    file: 'crdt/rebase/cells.ts',
    find: 'op.key, op.value, op)',
    replace: 'op.key, op.value)',
  },
]
