/**
 * Generates random document histories for the CRDT laws: replicas edit, commit bundles and exchange missing updates, in
 * or out of order.
 */
import * as fc from 'fast-check'
import { Doc } from '../../../crdt/index.ts'
import type { DocOptions, Version } from '../../../crdt/index.ts'
import { seen } from './doc-kinds.ts'
import type { DocKind } from './doc-kinds.ts'
import { diceOf } from './history.ts'

/** One step. */
export interface DocMove {
  readonly replica: number
  readonly what: 'edit' | 'pull' | 'gossip' | 'fence'
  readonly seed: number
}

/** Replicas have the ids 1 to 3. */
export const writers = 3

const common: readonly DocMove['what'][] = ['edit', 'edit', 'edit', 'edit', 'edit', 'edit', 'pull', 'pull', 'gossip']

/** Arbitrary histories of at most `lengthMax` steps. About one step in twenty is a fence. */
export function docMoves(lengthMax = 20): fc.Arbitrary<DocMove[]> {
  const what = fc.constantFrom<DocMove['what'][]>(...common, ...common, 'fence')
  const move = fc.record({ replica: fc.nat(writers - 1), what, seed: fc.nat(0x7fff_ffff) })
  return fc.array(move, { minLength: 9, maxLength: lengthMax, size: 'max' })
}

/** A bundle as it was sent. */
export interface SentBundle {
  readonly writer: number
  readonly bytes: Uint8Array
  /** The writer's version before the bundle. */
  readonly before: Version
  /** The writer's version including the bundle. */
  readonly after: Version
  /** The document's visible state at `after`. */
  readonly seen: unknown
}

/** The result of playing a history. */
export interface DocHistory {
  readonly docs: readonly Doc[]
  readonly bundles: readonly SentBundle[]
}

/** Hooks that receive all documents before the first step, and the acting document after each step. */
export interface DocWatch {
  readonly opened: (docs: readonly Doc[]) => void
  readonly stepped: (doc: Doc) => void
}

const capacities = [undefined, 2, 3, 4, 5] as const

/**
 * The options of a replica. Its id selects the capacity of chunks and tree nodes: every fifth replica has the
 * production sizes, and the others have sizes that short histories overflow. Each law therefore also compares documents
 * of different capacities.
 */
export function optionsOf(replica: number): DocOptions {
  const capacity = capacities[replica % capacities.length]
  return capacity === undefined ? { replica } : { replica, capacity }
}

/** The options of a writer, whose wall clock jumps randomly. */
export function writerOptions(writer: number, wallMs: () => number): DocOptions {
  return { ...optionsOf(writer + 1), wallMs }
}

/** Plays the steps. */
export function playDocs(kind: DocKind, moves: readonly DocMove[], watch?: DocWatch): DocHistory {
  let wall = 0
  const docs = Array.from({ length: writers }, (_none, at) => new Doc(writerOptions(at, () => wall)))
  const bundles: SentBundle[] = []
  watch?.opened(docs)
  for (const { replica, what, seed } of moves) {
    const doc = docs[replica] as Doc
    const dice = diceOf(seed)
    wall = 1000 + dice(50)
    if (what === 'pull') doc.merge(docs[(replica + 1 + dice(writers - 1)) % writers] as Doc)
    else if (what === 'gossip') {
      const sent = bundles[dice(Math.max(1, bundles.length))]
      if (sent !== undefined) doc.apply(sent.bytes)
    } else {
      const before = doc.version()
      if (what === 'fence') doc.fence(kind.root, 'it')
      for (let edits = what === 'fence' ? dice(2) : 1 + dice(3); edits > 0; edits--) kind.edit(doc, dice)
      const bytes = doc.commit()
      if (bytes !== undefined)
        bundles.push({ writer: replica, bytes, before, after: doc.version(), seen: seen(kind, doc) })
    }
    watch?.stepped(doc)
  }
  return { docs, bundles }
}

/** Merges all documents into a new one. */
export function mergeOf(docs: readonly Doc[], replica = 99): Doc {
  const all = new Doc(optionsOf(replica))
  for (const doc of docs) all.merge(doc)
  return all
}

/** Counts the pairs of concurrent bundles. */
export function concurrentBundles(bundles: readonly SentBundle[]): number {
  let pairs = 0
  bundles.forEach((a, at) => {
    for (const b of bundles.slice(at + 1)) if (a.writer !== b.writer && !has(b.before, a) && !has(a.before, b)) pairs++
  })
  return pairs
}

function has(version: Version, { writer, after }: SentBundle): boolean {
  return (version.get(writer + 1) ?? 0) >= (after.get(writer + 1) ?? 0)
}
