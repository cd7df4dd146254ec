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
    find: 'return shown + 1',
    replace: 'return Math.max(0, shown)',
  },
  {
    name: 'earlier writers are forgotten before 30 days have passed',
    file: 'crdt/rebase/earlier-writers.ts',
    find: 'const daysKept = 31',
    replace: 'const daysKept = 29',
  },
  {
    name: 'the log takes a change again from an older release',
    file: 'crdt/rebase/stored-rivals.ts',
    find: 'if (begun.length === 0) return false',
    replace: 'return false',
  },
  {
    name: 'an insertion splits a concurrent one',
    file: 'crdt/rebase/units.ts',
    find: 'return shown + 1',
    replace: 'return Math.min(shown + 2, this.firstShown(last, 1) ?? target.length)',
  },
  {
    name: 'a rebased value gets the time of the rebase',
    file: 'crdt/rebase/cells.ts',
    find: 'op.key, op.value, op)',
    replace: 'op.key, op.value)',
  },
]
