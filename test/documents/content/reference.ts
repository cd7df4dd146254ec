/**
 * A model of a document that never drops history, and the random edits that devices make. It shares no code with `crdt`.
 *
 * Every change adds 1 to a counter of its own, which shows how often a document has it. Every letter is used once.
 * The edits of `body` avoid concurrent insertions into one gap, and those of `notes` avoid nothing.
 */
import { below } from '../../../base/index.ts'
import type { Random } from '../../../base/index.ts'
import type { Doc, TreeNode } from '../../../crdt/index.ts'
import type { DocumentChanges, DocumentValues } from '../../../src/api/index.ts'
import { Depths } from './depths.ts'
import { TextOrder } from './order.ts'
import { WholeList } from './whole-list.ts'
import { WholeText } from './whole-text.ts'

/** A letter, key or node, with the changes that made and removed it. */
interface Item {
  readonly name: string
  readonly madeBy: number
  readonly removedBy: number[]
  readonly parent?: string
  /** For a node, the position and id that its author gave it. Siblings are sorted by those. */
  readonly rank?: string
}

/** Each change sets one of these fields in turn, so that many writes are concurrent. */
const fields = [0, 1, 2, 3, 4]

/** By change, how often a document has it. */
export function countsIn(doc: DocumentValues): Map<number, number> {
  const { counts = {} } = doc.value() as { counts?: Record<string, number> }
  return new Map(Object.entries(counts).map(([change, count]) => [Number(change), count]))
}

export function contentOf(doc: DocumentValues) {
  const edges = (nodes: readonly TreeNode[], parent: string): string[] =>
    nodes.flatMap(({ value, children }) => [`${parent}/${value as string}`, ...edges(children, value as string)])
  return {
    body: doc.text('body').toString(),
    notes: doc.text('notes').toString(),
    keys: [...doc.map('keys').keys()].sort(),
    cards: doc.movableList('cards').values() as string[],
    outline: edges(doc.tree('outline').nodes(), ''),
    title: doc.register('title').get(),
    fields: fields.map((field) => doc.map('fields').get(`${field}`)),
  }
}

export class Reference {
  /** For each change, the changes that its author's copy had. */
  readonly seen: ReadonlySet<number>[] = []
  /** For each change, the writer that made it. */
  readonly writers: number[] = []
  readonly notesOrder = new TextOrder(this.seen)
  readonly notes = new WholeText(this.seen)
  readonly cards = new WholeList(this.seen)
  readonly depths = new Depths()
  private readonly random: Random
  private readonly items = { body: [], keys: [], outline: [] } as Record<string, Item[]>
  /** The changes that set the title, in the order of time. */
  private readonly titles: number[] = []
  private letters = 0

  constructor(random: Random) {
    this.random = random
  }

  /** Makes the next change. */
  edit(doc: DocumentChanges): void {
    const change = this.seen.length
    this.seen.push(new Set([...countsIn(doc).keys(), change]))
    this.writers.push((doc as Doc).replica)
    doc.map('counts').counter(String(change)).add(1)
    doc.map('fields').set(`${change % fields.length}`, change)
    if (change === 0) return ['body', 'notes'].forEach((name) => this.insert(doc, name, 0, 16))
    const below = (bound: number): number => this.below(bound)
    for (const name of ['body', 'body', 'notes']) {
      const text = doc.text(name).toString()
      // Half of all edits go to the newest text, as corrections do.
      const newest = Math.max(0, text.indexOf(text.split('').sort().at(-2) ?? ''))
      const at = below(2) === 0 ? newest : below(text.length + 1)
      for (let left = below(3); left > 0 && at < doc.text(name).length; left--) this.delete(doc, name, at)
      if (below(4) > 0) this.insert(doc, name, at, 1 + below(4))
    }
    this.editOthers(doc, change)
  }

  private editOthers(doc: DocumentChanges, change: number): void {
    const [keys, tree] = [doc.map('keys'), doc.tree('outline')]
    const add = (kind: string, parent?: string, rank?: string): string => {
      this.items[kind].push({ name: `${change}`, madeBy: change, removedBy: [], parent, rank })
      return `${change}`
    }
    const dice = this.below(6)
    const key = [...keys.keys()].at(-1)
    if (dice === 0) {
      doc.register('title').set(change)
      this.titles.push(change)
    } else if (dice === 1 && key !== undefined) {
      keys.delete(key)
      this.find('keys', key).removedBy.push(change)
    } else if (dice <= 2) keys.set(add('keys'), true)
    else if (dice === 3) this.editCards(doc as Doc, change)
    else if (dice === 4) {
      const parent = this.below(3) === 0 ? undefined : tree.nodes().at(-1)
      const id = tree.create(parent?.id ?? '')
      const { position } = tree['place'].content.place(id)
      tree.set(id, add('outline', (parent?.value as string) ?? '', `${position}\0${id}`))
    }
  }

  private editCards(doc: Doc, change: number): void {
    const cards = doc.movableList('cards')
    const note = (at: number): void => {
      const [card, next] = cards.values().slice(at) as string[]
      this.cards.put({ card, change, writer: doc.replica, depth: this.depths.of(doc.core.state.graph) }, next)
    }
    if (cards.length > 1) {
      const [from, to] = [this.below(cards.length), this.below(cards.length)]
      cards.move(from, to)
      if (from !== to) note(to)
    }
    const at = this.below(cards.length + 1)
    cards.insert(at, [`${change}`])
    note(at)
  }

  private insert(doc: DocumentChanges, name: string, at: number, length: number): void {
    const all = this.items.body
    const left = doc.text(name).toString()[at - 1]
    const place = all.findIndex((one) => one.name === left) + 1
    const madeBy = this.seen.length - 1
    const word = Array.from({ length }, () => String.fromCodePoint(0x4e00 + this.letters++))
    if (name === 'body') {
      all.splice(place, 0, ...word.map((letter) => ({ name: letter, madeBy, removedBy: [] })))
      if (this.hasTie()) return void all.splice(place, length)
    }
    doc.text(name).insert(at, word.join(''))
    if (name !== 'notes') return
    this.notes.insert(word.join(''), left, this.writers[madeBy])
    this.notesOrder.inserted(word.join(''), doc.text(name).toString())
  }

  private delete(doc: DocumentChanges, name: string, at: number): void {
    const letter = doc.text(name).toString()[at]
    if (name === 'body') {
      const { removedBy } = this.find(name, letter)
      removedBy.push(this.seen.length - 1)
      if (this.hasTie()) return void removedBy.pop()
    }
    doc.text(name).delete(at, 1)
    if (name !== 'notes') return
    this.notes.delete(letter)
    this.notesOrder.deleted(letter)
  }

  /** Whether two concurrent letters have no lasting one between them that both authors had. */
  private hasTie(): boolean {
    const { body } = this.items
    const saw = (one: Item, other: Item): boolean => this.seen[one.madeBy].has(other.madeBy)
    return body.some((first, start) => {
      const between: Item[] = []
      for (const second of body.slice(start + 1)) {
        if (!saw(first, second) && !saw(second, first) && !between.some((one) => saw(second, one))) return true
        if (second.removedBy.length > 0 || !saw(first, second)) continue
        if (second.madeBy === 0) break
        between.push(second)
      }
      return false
    })
  }

  /** The content of a document that has exactly these changes. */
  contentWith(has: (change: number) => boolean): Omit<ReturnType<typeof contentOf>, 'cards'> {
    const left = (kind: string): string[] =>
      this.items[kind].filter(({ madeBy, removedBy }) => has(madeBy) && !removedBy.some(has)).map(({ name }) => name)
    const edges = (above: string): string[] =>
      this.items.outline
        .filter(({ madeBy, parent }) => has(madeBy) && parent === above)
        .sort((a, b) => (a.rank < b.rank ? -1 : 1))
        .flatMap(({ name }) => [`${above}/${name}`, ...edges(name)])
    const latest = fields.map((field) =>
      [...this.seen.keys()].findLast((one) => one % fields.length === field && has(one)),
    )
    return {
      fields: latest,
      body: left('body').join(''),
      notes: this.notes.textWith(has),
      keys: left('keys').sort(),
      outline: edges(''),
      title: this.titles.findLast(has),
    }
  }

  private find(kind: string, name: string): Item {
    return this.items[kind].find((one) => one.name === name) as Item
  }

  private below(bound: number): number {
    return below(this.random, bound)
  }
}
