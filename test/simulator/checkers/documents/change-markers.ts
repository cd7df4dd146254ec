/**
 * Markers that make document changes traceable in a simulation. Every change also writes its id into the document and
 * increments a counter. So any copy shows which changes it contains, and whether one was applied twice.
 */
import { encodeValue, latin1 } from '../../../../base/index.ts'
import type { DocumentChanges, DocumentValues } from '../../../../src/api/index.ts'

const changesName = 'changes'
const countName = 'count'
const filledName = 'filled'

export function markChange(doc: DocumentChanges, change: string): void {
  doc.map(changesName).set(change, true)
  doc.counter(countName).add(1)
}

/**
 * Writes the initial content of a new document. It must take effect once, even if several writers do it concurrently.
 */
export function fillDocument(doc: DocumentChanges): void {
  doc.text('body').insert(0, 'begun ')
  doc.counter(filledName).add(1)
}

/** The ids of the changes that a document contains. */
export function changesIn(doc: DocumentValues): string[] {
  return doc.map(changesName).keys()
}

export function changeCount(doc: DocumentValues): number {
  return doc.map(changesName).size
}

export function hasChange(doc: DocumentValues, change: string): boolean {
  return doc.map(changesName).has(change)
}

/** Describes a change that was applied the wrong number of times. Returns undefined if there is none. */
export function miscounted(doc: DocumentValues): string | undefined {
  const changes = changeCount(doc)
  const counted = Number(doc.counter(countName).value)
  if (changes !== counted) return `${changes} changes count ${counted} times`
  const filled = Number(doc.counter(filledName).value)
  if (filled > 1) return `it was filled ${filled} times`
  for (const [what, items] of [
    ['word', doc.text('body').toString().split(' ')],
    ['element', doc.list('items').values()],
    ['movable element', doc.movableList('tasks').values()],
  ] as const) {
    const seen = new Set<unknown>()
    for (const item of items) {
      if (item === '') continue
      if (seen.has(item)) return `the ${what} ${String(item)} is there twice`
      seen.add(item)
    }
  }
  return undefined
}

/** Equal for documents with equal values. */
export function contentOf(doc: DocumentValues): string {
  return latin1(encodeValue(doc.value()))
}
