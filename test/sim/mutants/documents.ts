/** Mutants (deliberate bugs) of documents: of folding (compaction), of the validation of updates, and of devices. */
import type { Mutant } from './mutant.ts'

const sequenceFile = 'crdt/text/sequence.ts'
const groundWithoutTheEnd = {
  file: sequenceFile,
  find: '    return ranges\n  }\n\n  /** The names of all units, in order. */',
  replace:
    '    return ranges.slice(0, Math.max(1, ranges.length - 1))\n  }\n\n  /** The names of all units, in order. */',
}

/** Broken documents. */
export const documents: readonly Mutant[] = [
  {
    name: 'fold-loses-a-word',
    why: 'a document that forgets its history forgets a part of its text with it; the voter who compares must keep that out of the log',
    climate: 'documents',
    patches: [groundWithoutTheEnd],
    breaks: ['folds are right'],
    keeps: ['folds keep values', 'documents converge', 'anchored changes stay'],
  },
  {
    name: 'fold-loses-a-word-unseen',
    why: 'the same, and the leader does not care what the voter says',
    climate: 'documents',
    patches: [
      groundWithoutTheEnd,
      {
        file: 'src/replica/documents/fold-leader.ts',
        find: "    if (verdict === 'differs') {",
        replace: "    if (verdict === 'differs' && document.created === 0) {",
      },
    ],
    breaks: ['folds keep values'],
  },
  {
    name: 'ground-forgets-a-name',
    why: 'characters get other names when history is forgotten, so what others have written beside them finds no place any more',
    climate: 'documents',
    patches: [
      {
        file: sequenceFile,
        find: '    return namesOf(this.graph, this.log, this.shown())\n',
        replace:
          '    return namesOf(this.graph, this.log, this.shown()).map((run) => ({ ...run, rid: (run.rid ^ 1) >>> 0 }))\n',
      },
    ],
    breaks: ['folds are right'],
    keeps: ['folds keep values'],
  },
  {
    name: 'fold-drops-later-updates',
    why: 'a fold takes away updates that came while it was made, and that are not in the new base',
    climate: 'documents',
    patches: [
      {
        file: 'execution/documents/documents.ts',
        find: 'while (folded < updates.length && revisionOf(records, updates[folded] as KeyId) <= upTo) folded++',
        replace: 'while (folded < updates.length) folded++',
      },
    ],
    breaks: ['folds keep values', 'documents converge', 'anchored changes stay'],
  },
  {
    name: 'redone-although-there',
    why: 'a change that got no answer is made again although the log has it, so it counts twice',
    climate: 'unanswered',
    patches: [
      {
        file: 'crdt/rebase/rebaser.ts',
        find: 'while (seq < upTo && transfer.find({ rid: replica, seq }) === undefined) seq++',
        replace: 'seq = upTo',
      },
    ],
    breaks: ['changes count once'],
  },
  {
    name: 'redone-by-two',
    why: 'a device makes again what another one has shared with it, and so does that one',
    climate: 'outages',
    patches: [
      {
        file: 'src/documents/rebase.ts',
        find: 'isWanted && isOurs && !isDoubtful ? rebaser.repeat(range, bySubstitute)',
        replace: 'isWanted && !isDoubtful ? rebaser.repeat(range, options.writer === undefined)',
      },
    ],
    breaks: ['changes count once'],
  },
  {
    name: 'takes-an-unknown-past',
    why: 'the log takes an update that builds on events which it does not have, and nobody can open the document',
    climate: 'documents',
    patches: [
      {
        file: 'crdt/doc/ledger.ts',
        find: '    if (seq > next && (next > 0 || !this.forgets)) throw pastMissing({ rid, seq: seq - 1 })\n',
        replace: '',
      },
      {
        file: 'crdt/doc/ledger.ts',
        find: '      if (parent.seq >= (ahead?.get(parent.rid) ?? this.counts.nextSeq(parent.rid))) throw pastMissing(parent)\n',
        replace: '      if (parent.seq < 0) throw pastMissing(parent)\n',
      },
      {
        file: 'crdt/doc/ledger.ts',
        find: '    if (seq > next)\n      throw compactedEventError(',
        replace: '    if (seq > next && this.forgets)\n      throw compactedEventError(',
      },
    ],
    breaks: ['documents converge'],
  },
  {
    name: 'deleted-comes-back',
    why: 'a device that was asleep when a document was deleted makes its open changes again, in a new document',
    climate: 'documents',
    patches: [
      {
        file: 'src/documents/document-handle.ts',
        find: '    const error = goneError()\n    this.end = error\n',
        replace:
          '    if (this.pipeline.changes.size > 0) {\n' +
          '      const nothing = { created: 0, changed: 0, lease: 0, base: undefined, updates: [], more: false }\n' +
          '      const state = { ...nothing, revision: this.reached }\n' +
          "      return void import('./recovery.ts').then(({ rebuildCopy }) => rebuildCopy(this.pipeline, state))\n" +
          '    }\n' +
          '    const error = goneError()\n    this.end = error\n',
      },
    ],
    breaks: ['deleted documents stay deleted'],
  },
  {
    name: 'anchored-before-the-log',
    why: 'a receipt says that the log has a change when it has only been sent',
    climate: 'documents',
    patches: [
      {
        file: 'src/documents/commit-pipeline.ts',
        find: '    const { created } = this\n    try {\n',
        replace:
          '    const { created } = this\n' +
          '    for (const { receipts } of request.changes) for (const receipt of receipts) receipt.settle(owner.revision())\n' +
          '    try {\n',
      },
    ],
    breaks: ['anchored changes stay'],
  },
  {
    name: 'journal-cleared-too-early',
    why: 'a device forgets changes that the log does not have yet, so a restart loses them and nobody is told',
    climate: 'documents',
    patches: [
      {
        file: 'src/documents/offline/stored-document.ts',
        find: '      if (isClean()) await this.journal.clear()\n',
        replace: '      if (isClean() || this.orphans.length === 0) await this.journal.clear()\n',
      },
    ],
    breaks: ['refused changes are told'],
  },
]
