/**
 * CRDT laws for undo: undo restores the state before an edit and redo the state after it, with and without concurrent
 * edits.
 */
import * as fc from 'fast-check'
import { Doc } from '../../../crdt/index.ts'
import type { UndoStack } from '../../../crdt/index.ts'
import { cellKinds, plain } from './doc-kinds.ts'
import type { DocKind } from './doc-kinds.ts'
import { mergeOf } from './doc-history.ts'
import { diceOf } from './history.ts'
import type { Law } from './law.ts'
import { same, show } from './law.ts'
import { sequenceKinds } from './sequence-kinds.ts'

/** Returns the visible state, including element ids. */
function state(kind: DocKind, doc: Doc): unknown {
  return [plain(doc.value()), kind.more?.(doc), kind.names?.(doc)]
}

const seeds = fc.array(fc.nat(0x7fff_ffff), { minLength: 2, maxLength: 14, size: 'max' })

function alone(kind: DocKind): Law {
  return {
    id: 'U1',
    says: 'undo goes back over all that one has seen, and redo forth',
    type: `document with a ${kind.name}`,
    concurrentPerRun: 0,
    property: () =>
      fc.property(seeds, fc.nat(0x7fff_ffff), (steps, walk) => {
        const doc = new Doc({ replica: 1 })
        kind.edit(doc, diceOf(walk))
        doc.commit()
        const stack = doc.undoStack()
        const states = [state(kind, doc)]
        for (const seed of steps) {
          const dice = diceOf(seed)
          for (let edits = 1 + dice(3); edits > 0; edits--) kind.edit(doc, dice)
          if (stack.canUndo && doc.commit() !== undefined) states.push(state(kind, doc))
        }
        const dice = diceOf(walk)
        let at = states.length - 1
        const go = (undo: boolean): boolean => {
          if (!(undo ? stack.undo() : stack.redo())) return false
          at += undo ? -1 : 1
          same(state(kind, doc), states[at], `after ${undo ? 'undo' : 'redo'}, at step ${at}`)
          return true
        }
        for (let turn = 0; turn < states.length; turn++) go(dice(3) > 0)
        while (go(true));
        same(at, 0, 'how far undo goes')
        while (go(false));
        same(at, states.length - 1, 'how far redo goes')
        same(state(kind, mergeOf([doc])), state(kind, doc), 'what others see')
      }),
  }
}

/** Each replica has an undo stack. The replicas edit, undo, redo and exchange updates. */
function together(kind: DocKind): Law {
  return {
    id: 'U2',
    says: 'when all undo all they did it is as at first, and when they redo it, as it was',
    type: `document with a ${kind.name}`,
    concurrentPerRun: 1,
    property: (count) =>
      fc.property(seeds, fc.nat(0x7fff_ffff), (steps, seed) => {
        const origin = new Doc({ replica: 9 })
        for (let edits = 0; edits < 4; edits++) kind.edit(origin, diceOf(seed + edits))
        const docs = [1, 2, 3].map((replica) => origin.fork(replica))
        const stacks = docs.map((doc) => doc.undoStack())
        const first = show(state(kind, origin))
        for (const step of steps) {
          const dice = diceOf(step)
          const at = dice(3)
          const [doc, stack] = [docs[at], stacks[at]] as [Doc, UndoStack]
          const what = dice(8)
          if (what === 0) doc.merge(docs[dice(3)] as Doc)
          else if (what === 1) stack.undo()
          else if (what === 2) stack.redo()
          else kind.edit(doc, dice)
          doc.commit()
        }
        count(3)
        const dice = diceOf(seed)
        const all = (what: 'undo' | 'redo'): string => {
          for (let left = [0, 1, 2]; left.length > 0;) {
            const at = left[dice(left.length)] as number
            if (!(stacks[at] as UndoStack)[what]()) left = left.filter((other) => other !== at)
            if (dice(3) === 0) (docs[dice(3)] as Doc).merge(docs[at] as Doc)
          }
          return show(state(kind, mergeOf(docs)))
        }
        const before = all('redo')
        same(all('undo'), first, 'after all was undone')
        same(all('redo'), before, 'after all was done again')
      }),
  }
}

/** While it edits, one replica receives the updates of another, but sends none back. */
function besideOthers(kind: DocKind): Law {
  return {
    id: 'U3',
    says: 'what others did stays when one undoes all, as if one had done nothing',
    type: `document with a ${kind.name}`,
    concurrentPerRun: 1,
    property: (count) =>
      fc.property(seeds, fc.nat(0x7fff_ffff), (steps, seed) => {
        let wall = 0
        const wallMs = (): number => wall
        const origin = new Doc({ replica: 9, wallMs })
        for (let edits = 0; edits < 3; edits++) kind.edit(origin, diceOf(seed + edits))
        const [doc, other] = [origin.fork(1), origin.fork(2)]
        const stack = doc.undoStack()
        for (const step of steps) {
          const dice = diceOf(step)
          wall = 1000 + dice(50)
          const what = dice(5)
          if (what === 0) doc.merge(other)
          else kind.edit(what < 3 ? doc : other, dice)
          doc.commit()
        }
        count(1)
        doc.merge(other)
        const before = state(kind, doc)
        while (stack.undo());
        same(state(kind, doc), state(kind, other), 'after all was undone')
        while (stack.redo());
        same(state(kind, doc), before, 'after all was done again')
      }),
  }
}

const undone = cellKinds.filter(({ root }) => root !== 'boundedCounter')
/** A single replica cannot restore the concurrent values of a multi-value register. */
const restorable = undone.filter(({ root }) => root !== 'multiValue')

/** For every kind whose edits can be undone. */
export const undoLaws: readonly Law[] = [
  ...[...undone, ...sequenceKinds].map(alone),
  ...sequenceKinds.map(together),
  ...[...restorable, ...sequenceKinds].map(besideOthers),
]
