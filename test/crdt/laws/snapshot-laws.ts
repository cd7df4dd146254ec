/**
 * CRDT laws for dropping history. The compaction frontier of a log's document advances repeatedly, and each snapshot is
 * built from the previous one. The result is compared with a document that keeps its whole history. Writers open the
 * document, edit and exchange updates; some also compact their copy, and some reopen it.
 */
import * as fc from 'fast-check'
import { isNitroError } from '../../../base/index.ts'
import { Doc } from '../../../crdt/index.ts'
import type { Version } from '../../../crdt/index.ts'
import { damage, damaged, isRefusal } from './decoder-laws.ts'
import { optionsOf } from './doc-history.ts'
import { cellKinds, seen } from './doc-kinds.ts'
import type { DocKind } from './doc-kinds.ts'
import { isDocRefusal } from './doc-laws.ts'
import { diceOf } from './history.ts'
import type { Law } from './law.ts'
import { same, sameBytes } from './law.ts'
import { sequenceKinds, undoneKinds } from './sequence-kinds.ts'
import type { Dice } from './subjects.ts'

/** A writer's document and its unsent updates. */
interface Writer {
  doc: Doc
  open: Uint8Array[]
  /** The version before the first unsent update. */
  before: Version
}

const writers = 3

/** The log's document and all its writers. */
class CompactingLog {
  readonly kind: DocKind
  /** Has dropped the history below its compaction frontier. */
  log = new Doc(optionsOf(50))
  /** Keeps the whole history. */
  readonly whole = new Doc(optionsOf(55))
  readonly openings: Writer[]
  /** Every update that the log accepted. */
  readonly taken: Uint8Array[] = []
  /** The log's version after each accepted update. */
  readonly versions: Version[] = []
  raised = 0
  /** How often a writer sent an update while it was behind the log. */
  concurrent = 0
  private fenced = false
  private ids = 0
  private wall = 1000

  constructor(kind: DocKind) {
    this.kind = kind
    this.openings = Array.from({ length: writers }, () => this.opened())
  }

  step(dice: Dice): void {
    const writer = this.openings[dice(writers)] as Writer
    const what = dice(17)
    this.wall += dice(3)
    if (what < 8) {
      if (writer.open.length === 0) writer.before = writer.doc.version()
      if (dice(40) === 0) {
        writer.doc.fence(this.kind.root, 'it')
        this.fenced = true
      }
      this.kind.edit(writer.doc, dice)
      const bytes = writer.doc.commit()
      if (bytes !== undefined) writer.open.push(bytes)
    } else if (what < 10) this.send(writer)
    else if (what < 12) writer.doc.merge(this.log)
    else if (what === 12) {
      this.send(writer)
      Object.assign(writer, this.opened())
    } else if (what === 13) this.repeat(dice)
    else if (what === 14) this.lookBack(dice)
    else {
      for (const each of this.openings) {
        if (dice(4) > 0) this.send(each)
        if (dice(4) > 0) each.doc.merge(this.log)
      }
      this.raise(writer, dice)
    }
  }

  /** Delivers all pending updates everywhere. */
  finish(): void {
    for (const writer of this.openings) this.send(writer)
    for (const { doc } of this.openings) {
      doc.merge(this.log)
      same(seen(this.kind, doc), seen(this.kind, this.log), `what writer ${doc.replica} sees at the end`)
    }
  }

  /** Checks that the compacted document agrees with the one that has the whole history. */
  compare(what: string): void {
    const { kind, log, whole } = this
    same(seen(kind, log), seen(kind, whole), `the value ${what}`)
    same(kind.names?.(log), kind.names?.(whole), `the names ${what}`)
    same(log.pending, 0, `what waits ${what}`)
    if (kind.root !== 'text' && kind.root !== 'list') return
    const [here, there] = [log[kind.root]('it'), whole[kind.root]('it')]
    for (let at = 0; at < there.length; at++)
      same(here.positionOf(there.anchorAt(at, 'before')), at, `an anchor ${what}`)
  }

  private opened(): Writer {
    const { capacity } = optionsOf(++this.ids)
    const options = { replica: this.ids, wallMs: () => this.wall, ...(capacity === undefined ? {} : { capacity }) }
    const doc = Doc.decode(this.log.encode(), options)
    return { doc, open: [], before: doc.version() }
  }

  /**
   * Sends the pending updates. An undo of a compacted edit is rejected; the writer then reopens the document, as a user
   * would.
   */
  private send(writer: Writer): void {
    const { before } = writer
    const sent = writer.open.splice(0)
    if (sent.length > 0 && isAbove(this.log.version(), before)) this.concurrent++
    for (const bytes of sent) {
      try {
        this.log.apply(bytes)
      } catch (error) {
        if (!isNitroError(error, 'HistoryCompacted') || !error.message.includes('takes back')) throw error
        Object.assign(writer, this.opened())
        return
      }
      this.whole.apply(bytes)
      this.taken.push(bytes)
    }
    this.versions.push(this.log.version())
  }

  /** Redelivers a known update of any age. */
  private repeat(dice: Dice): void {
    const bytes = this.taken[dice(Math.max(1, this.taken.length))]
    if (bytes === undefined) return
    const before = this.log.encode()
    same(this.log.apply(bytes), [], 'the patches of a repetition')
    sameBytes(this.log.encode(), before, 'the bytes after a repetition')
  }

  /** Checks that past versions are unchanged, down to the compaction frontier. */
  private lookBack(dice: Dice): void {
    const version = this.versions[dice(Math.max(1, this.versions.length))]
    if (version === undefined || (this.fenced && this.kind.dropsWhatIsFenced === true)) return
    const isThere = !isAbove(this.log.compactedAt, version)
    try {
      same(seen(this.kind, this.log.at(version)), seen(this.kind, this.whole.at(version)), 'the value at a version')
      if (!isThere) throw new Error('a version below the floor can be seen')
    } catch (error) {
      if (isThere || !isNitroError(error, 'HistoryCompacted')) throw error
    }
  }

  private raise(writer: Writer, dice: Dice): void {
    const had = this.openings.map(({ doc, open, before }) => (open.length > 0 ? before : doc.version()))
    const stable = this.log.stableVersion(had)
    if (dice(4) === 0) this.log.compact(stable)
    const before = this.log.events
    this.log.settle(stable)
    if (this.log.events < before) this.raised++
    // A writer that compacts further than the log would reject updates that the log accepts. A writer that opened a
    // compacted log may have no history.
    const hasHistory = !isAbove(writer.doc.compactedAt, this.log.settledAt)
    if (dice(2) === 0 && hasHistory) writer.doc.settle(this.log.settledAt)
    this.compare('after the floor has risen')
    const copy = Doc.decode(this.log.encode(), optionsOf(60 + dice(5)))
    sameBytes(copy.encode(), this.log.encode(), 'the bytes of a copy')
    same(seen(this.kind, copy), seen(this.kind, this.whole), 'the value of a copy')
    if (dice(2) === 0) this.log = copy
    if (this.log.settledAt.size === 0) return
    // The result must not depend on the steps in which the frontier advanced.
    const atOnce = Doc.decode(this.whole.encode(), optionsOf(70))
    atOnce.settle(this.log.settledAt)
    // The log may have been compacted at a version that the frontier could not advance to.
    if (isAbove(this.log.compactedAt, atOnce.compactedAt)) atOnce.compact(this.log.compactedAt)
    sameBytes(atOnce.encode(), this.log.encode(), 'the bytes with a floor that was raised at once')
  }
}

function isAbove(a: Version, b: Version): boolean {
  return [...a].some(([rid, count]) => count > (b.get(rid) ?? 0))
}

function forgetsEverything(kind: DocKind, type: string): Law {
  return {
    id: 'G3',
    says: 'with a floor that rises again and again all is as with the whole history',
    type,
    concurrentPerRun: 0.5,
    property: (count) =>
      fc.property(fc.array(fc.nat(0x7fff_ffff), { minLength: 20, maxLength: 60, size: 'max' }), (steps) => {
        const workshop = new CompactingLog(kind)
        for (const seed of steps) workshop.step(diceOf(seed))
        workshop.finish()
        workshop.compare('at the end')
        count(workshop.raised > 0 ? workshop.concurrent : 0)
      }),
  }
}

function refusesDamage(kind: DocKind): Law {
  return {
    id: 'D2',
    says: 'damage to a document with a floor, or to what it gets, is refused whole, or is canonical',
    type: `document with a ${kind.name}`,
    concurrentPerRun: 0,
    property: () =>
      fc.property(fc.array(fc.nat(0x7fff_ffff), { minLength: 20, maxLength: 30, size: 'max' }), damage, (steps, by) => {
        const workshop = new CompactingLog(kind)
        for (const seed of steps) workshop.step(diceOf(seed))
        const { log, taken } = workshop
        log.settle(log.stableVersion([log.version()]))
        const bytes = log.encode()
        for (const good of [bytes, ...taken.slice(-3)]) {
          const bad = damaged(good, by)
          const target = Doc.decode(bytes, optionsOf(93))
          try {
            if (good === bytes)
              sameBytes(Doc.decode(bad, optionsOf(94)).encode(), bad, 'what was decoded has other bytes')
            else target.apply(bad)
          } catch (error) {
            if (!isRefusal(error) && !isDocRefusal(error)) throw error
            sameBytes(target.encode(), bytes, 'the bytes after a refused update')
          }
        }
      }),
  }
}

/** Three elements that everybody moves, so that concurrent moves leave hidden places behind. */
const crowdedList: DocKind = {
  ...(sequenceKinds.find(({ root }) => root === 'movableList') as DocKind),
  name: 'crowded movable list',
  edit: (doc, dice) => {
    const list = doc.movableList('it')
    if (list.length < 3) list.insert(dice(list.length + 1), [dice(100)])
    else if (dice(12) === 0) list.delete(dice(list.length))
    else list.move(dice(list.length), dice(list.length))
  },
}

/** The snapshot laws for every value type. */
export const snapshotLaws: readonly Law[] = [
  ...[...cellKinds, ...sequenceKinds, crowdedList].map((kind) =>
    forgetsEverything(kind, `document with a ${kind.name}`),
  ),
  ...undoneKinds.map((kind) => forgetsEverything(kind, `document with a ${kind.name} and undo`)),
  ...[...cellKinds, ...sequenceKinds].map(refusesDamage),
]
