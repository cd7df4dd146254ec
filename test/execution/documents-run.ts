/** A log with documents and keys, a simple model of it, and nodes that apply it, flush and restart at different times. */
import * as fc from 'fast-check'
import { expect } from 'vitest'
import { utf8 } from '../../base/index.ts'
import { Doc } from '../../crdt/index.ts'
import { EntryBuilder, encodeDocumentKey, encodeLeaseGrantArgs, encodeLeaseRevokeArgs } from '../../execution/index.ts'
import { RevisionWindow } from '../../execution/keys/revision-window.ts'
import { DocumentHarness, Writer, eventsOf, fold, merge } from './documents-harness.ts'
import { call, codeOf, put } from './harness.ts'

const keepRevisions = 6
const names = ['a', 'b', 'a\0', 'ab']

/** Keeps little history, so that short runs reach its end. */
export class Node extends DocumentHarness {
  shorten(): void {
    const documents = Reflect.get(this.machine, 'documents') as { kept: RevisionWindow }
    const { marks } = documents.kept
    documents.kept = new RevisionWindow(keepRevisions)
    documents.kept.marks = marks
  }

  override restart(): void {
    super.restart()
    this.shorten()
  }
}

interface ModelDocument {
  readonly created: number
  readonly lease: number
  changed: number
  /** The revision at which the document was put on hold; 0 if it is not held. */
  heldAt: number
  readonly doc: Doc
}

const name = fc.constantFrom(...names)
function same(actual: unknown, wanted: unknown): void {
  expect(actual).toEqual(wanted)
}

/** One random step. */
export const step = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({ kind: fc.constant('type' as const), name, writer: fc.integer({ min: 2, max: 4 }) }),
  },
  { weight: 2, arbitrary: fc.record({ kind: fc.constant('fold' as const), name, back: fc.nat(2) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constantFrom('delete' as const, 'hold' as const), name }) },
  { weight: 3, arbitrary: fc.record({ kind: fc.constantFrom('put' as const, 'revoke' as const, 'again' as const) }) },
  {
    weight: 5,
    arbitrary: fc.record({
      kind: fc.constantFrom(
        'seal' as const,
        'write' as const,
        'flushed' as const,
        'flush' as const,
        'restart' as const,
      ),
      node: fc.nat(1),
    }),
  },
)
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never

/** A run: nodes that apply the same log, and the model of the expected state. */
export class Run {
  readonly nodes: readonly Node[]
  readonly log: Uint8Array[] = []
  readonly documents = new Map<string, ModelDocument>()
  readonly events: { readonly revision: number; readonly text: string }[] = []
  private readonly writers = new Map<string, Writer>()
  private lease = 1
  private last: Uint8Array | undefined

  constructor(capacities: readonly (number | undefined)[]) {
    this.nodes = capacities.map((capacity) => new Node({ capacity, garbageBytes: 64, limits: { historyRevisions: 9 } }))
    for (const node of this.nodes) node.shorten()
    this.apply(call('lease', 'grant', encodeLeaseGrantArgs(this.lease, 5000)))
  }

  /** Applies a command everywhere, and returns the revision after it. */
  apply(command: Uint8Array, code = 'ok'): number {
    const builder = new EntryBuilder()
    builder.add(command)
    this.log.push(builder.finish(0, 1000))
    for (const node of this.nodes) {
      for (const result of this.catchUp(node)) same(codeOf(result), code)
    }
    const [first, second] = this.nodes as readonly [Node, Node]
    same(second.hash(), first.hash())
    return first.machine.revision
  }

  /** Applies what a node lacks, and returns the results of the last entry. */
  catchUp(node: Node): Uint8Array[] {
    let results: Uint8Array[] = []
    // The first entry switched documents on.
    while (node.machine.appliedIndex <= this.log.length)
      results = node.applyEntry(this.log[node.machine.appliedIndex - 1] as Uint8Array)
    return results
  }

  step(one: Step): void {
    if (one.kind === 'type') this.type(one.name, one.writer)
    else if (one.kind === 'fold') this.fold(one.name, one.back)
    else if (one.kind === 'delete') this.delete(one.name)
    else if (one.kind === 'hold') {
      const known = this.documents.get(one.name)
      const revision = this.apply(
        call('nitro documents', 'hold', encodeDocumentKey(utf8(one.name))),
        known === undefined ? 'DocumentGone' : 'ok',
      )
      if (known !== undefined && known.heldAt === 0) known.heldAt = revision
    } else if (one.kind === 'put') this.apply(put('k', 'v'))
    else if (one.kind === 'revoke') this.revoke()
    else if (one.kind === 'again') {
      const { revision } = this.nodes[0]!.machine
      if (this.last !== undefined) same(this.apply(this.last), revision)
    } else if ('node' in one) {
      const node = this.nodes[one.node] as Node
      if (one.kind === 'flushed') node.write()
      node[one.kind]()
    }
    for (const node of this.nodes) this.catchUp(node)
  }

  private type(key: string, id: number): void {
    const known = this.documents.get(key)
    const writer = this.writers.get(`${id} ${key}`) ?? new Writer(id)
    if (known !== undefined) writer.doc.merge(known.doc)
    const update = writer.type(`${id}`)
    const lease = id === 4 ? this.lease : 0
    const command = merge(key, update, { fresh: 1, lease, created: known?.created ?? 0 })
    if ((known?.heldAt ?? 0) > 0) {
      this.apply(command, 'Overloaded')
      this.writers.delete(`${id} ${key}`)
      return
    }
    const revision = this.apply(command)
    this.writers.set(`${id} ${key}`, writer)
    this.last = merge(key, update, { created: known?.created ?? revision })
    const document = known ?? { created: revision, lease, changed: 0, heldAt: 0, doc: new Doc({ replica: 1 }) }
    this.documents.set(key, document)
    document.doc.apply(update)
    document.changed = revision
    if (known === undefined) this.tell(revision, 'created', key)
    this.tell(revision, 'merged', key)
  }

  private fold(key: string, back: number): void {
    const known = this.documents.get(key)
    if (known === undefined) return
    // An older state of the document, whose later updates must stay.
    const { base, updates, created, revision: now } = this.nodes[0]!.read(key)
    const folded = updates.slice(0, Math.max(0, updates.length - back))
    const upTo = back === 0 ? now : (folded.at(-1)?.revision ?? base!.upTo)
    if (upTo === 0) return
    const doc = base!.document.length === 0 ? new Doc({ replica: 1 }) : Doc.decode(base!.document, { replica: 1 })
    for (const { update } of folded) doc.apply(update)
    const revision = this.apply(fold(key, { created, upTo, document: doc.encode() }))
    // A hold that came after what was folded waits for the next fold.
    if (known.heldAt === 0 || known.heldAt > upTo) return
    this.tell(revision, 'released', key)
    known.heldAt = 0
  }

  private delete(key: string): void {
    const revision = this.apply(call('nitro documents', 'delete', encodeDocumentKey(utf8(key))))
    if (this.documents.has(key)) this.end(revision, key)
  }

  private revoke(): void {
    const revision = this.apply(call('lease', 'revoke', encodeLeaseRevokeArgs(this.lease)))
    for (const key of [...this.documents.keys()].sort()) {
      if (this.documents.get(key)?.lease === this.lease) this.end(revision, key)
    }
    this.apply(call('lease', 'grant', encodeLeaseGrantArgs(++this.lease, 5000)))
  }

  private end(revision: number, key: string): void {
    this.documents.delete(key)
    for (const writer of this.writers.keys()) if (writer.slice(2) === key) this.writers.delete(writer)
    this.tell(revision, 'deleted', key)
    this.last = undefined
  }

  private tell(revision: number, type: string, key: string): void {
    this.events.push({ revision, text: `${revision} ${type} ${key}` })
  }

  check(node: Node): void {
    const { machine } = node
    const listed = node
      .list()
      .documents.map(({ key, created, changed, lease }) => [String.fromCharCode(...key), created, changed, lease])
    const wanted = [...this.documents].sort(([a], [b]) => (a < b ? -1 : 1))
    same(
      listed,
      wanted.map(([key, { created, changed, lease }]) => [key, created, changed, lease]),
    )
    for (const [key, { doc }] of wanted) same(node.open(key).value(), doc.value())
    const from = machine.documentCompactRevision
    same(
      eventsOf(node, from),
      this.events.filter(({ revision }) => revision >= from).map(({ text }) => text),
    )
    const ages = new Set(this.events.map(({ revision }) => revision))
    same([...ages].filter((revision) => revision >= from).length <= keepRevisions + 2, true)
  }
}
