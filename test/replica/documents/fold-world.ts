/**
 * Test fixture for folding (document compaction): members with the real folding logic and a fake log, links and clock.
 * Documents are plain bytes, and a fold concatenates their updates.
 */
import { ByteReader, concatBytes, emptyBytes, text, utf8 } from '../../../base/index.ts'
import type { Logger, Metrics } from '../../../base/index.ts'
import { decodeFoldArgs, documentKinds } from '../../../execution/index.ts'
import type { Machine, ReadBase, ReadUpdates, UnfoldedDocument } from '../../../execution/index.ts'
import { Folds } from '../../../src/replica/documents/folds.ts'
import type { MachineDocuments } from '../../../src/replica/documents/read-document.ts'
import type { Folded, Folding, FoldSource } from '../../../src/replica/index.ts'
import { VirtualTime } from '../../net/schedulers.ts'

interface StoredDocument {
  readonly created: number
  base: Uint8Array
  upTo: number
  updates: { readonly revision: number; readonly update: Uint8Array }[]
  /** The revision of the hold, or 0. */
  held: number
}

/** The state of one member. */
class FakeDocuments implements MachineDocuments {
  revision = 0
  readonly all = new Map<string, StoredDocument>()
  get count(): number {
    return this.all.size
  }

  /** How many updates one answer has. */
  page = 2

  write(name: string, update: string): void {
    this.revision++
    const document = this.all.get(name) ?? { created: this.revision, base: emptyBytes, upTo: 0, updates: [], held: 0 }
    this.all.set(name, document)
    document.updates.push({ revision: this.revision, update: utf8(update) })
  }

  hold(name: string): void {
    const document = this.all.get(name)
    if (document !== undefined) document.held = ++this.revision
  }

  fold(args: Uint8Array): void {
    const { key, created, upTo, document } = decodeFoldArgs(new ByteReader(args))
    const stored = this.all.get(text(key))
    this.revision++
    if (stored?.created !== created) return
    if (upTo === 0) stored.held = 0
    else {
      stored.upTo = stored.updates.findLast(({ revision }) => revision <= upTo)?.revision ?? stored.upTo
      stored.updates = stored.updates.filter(({ revision }) => revision > upTo)
      stored.base = document.slice()
      if (stored.held <= upTo) stored.held = 0
    }
  }

  *unfolded(): Generator<UnfoldedDocument> {
    for (const name of this.all.keys()) {
      const found = this.find(name)
      if (found !== undefined) yield found
    }
  }

  find(name: string): UnfoldedDocument | undefined {
    const stored = this.all.get(name)
    if (stored === undefined || (stored.updates.length === 0 && stored.held === 0)) return undefined
    const { created, upTo, base, updates, held } = stored
    const updateBytes = updates.reduce((sum, { update }) => sum + update.length, 0)
    const changed = updates.at(-1)?.revision ?? upTo
    const size = { baseBytes: base.length, updates: updates.length, updateBytes }
    return { name, created, upTo, changed, ...size, isHeld: held > 0 }
  }

  base(name: string): ReadBase | undefined {
    const stored = this.all.get(name)
    return (
      stored && { created: stored.created, kind: documentKinds.nitro, upTo: stored.upTo, document: stored.base.slice() }
    )
  }

  updates(name: string, after: number): ReadUpdates | undefined {
    const stored = this.all.get(name)
    const left = stored?.updates.filter(({ revision }) => revision > after) ?? []
    const { created, upTo } = stored ?? { created: 0, upTo: 0 }
    return stored && { created, upTo, updates: left.slice(0, this.page), more: left.length > this.page }
  }
}

/** Folds by concatenation, with hooks to inject faults. */
export class JoinFolding implements Folding {
  folds = 0
  compared = 0
  /** Corrupts the folded document. */
  spoil: (document: Uint8Array) => Uint8Array = (document) => document
  /** Awaited before each fold. */
  before: () => Promise<void> = () => Promise.resolve()
  historyBytes = 0

  async fold({ base, updates }: FoldSource, all: boolean): Promise<Folded> {
    this.folds++
    await this.before()
    const document = this.spoil(concatBytes([base, ...updates]))
    return { document, historyBytes: all ? 0 : this.historyBytes }
  }

  compare({ base, updates }: FoldSource, document: Uint8Array): Promise<string | undefined> {
    this.compared++
    const same = text(concatBytes([base, ...updates])) === text(document)
    return Promise.resolve(same ? undefined : 'another text')
  }

  close(): void {
    // No work is in flight.
  }
}

export class FoldMember {
  readonly id: number
  readonly documents = new FakeDocuments()
  readonly folding = new JoinFolding()
  readonly folds: Folds
  readonly counted = new Map<string, number>()
  readonly logged: string[] = []
  isLinked = true
  appliedIndex = 0

  constructor(world: FoldWorld, id: number, count: number) {
    this.id = id
    const note = (_fields: unknown, message: string): void => void this.logged.push(message)
    const logger: Logger = { debug: note, info: note, warn: note, error: note, child: () => logger }
    const count1 = (name: string, amount = 1): void =>
      void this.counted.set(name, (this.counted.get(name) ?? 0) + amount)
    const metrics: Metrics = { add: count1, set: () => undefined, observe: (name) => count1(name) }
    const isLeader = (): boolean => world.leader === id
    this.folds = new Folds({
      memberStatus: {
        selfName: `n${id}`,
        selfId: id,
        halted: false,
        get isLeader() {
          return isLeader()
        },
        get leaderId() {
          return world.leader
        },
        machine: {} as Machine,
      },
      ports: { clock: world.time, scheduler: world.time, logger, metrics },
      folding: this.folding,
      documents: () => this.documents,
      voters: () => Array.from({ length: count }, (_, at) => at + 1),
      send: (to, _channel, payload) => world.send(id, to, payload),
      damaged: (error) => void this.logged.push(String(error)),
      propose: (method, args) => (isLeader() ? world.append(method, args) : undefined),
    })
  }
}

export class FoldWorld {
  readonly time = new VirtualTime()
  leader = 1
  readonly members: readonly FoldMember[]
  /** The entries that the leader has proposed. */
  readonly proposed: string[] = []
  private index = 0

  constructor(count: number) {
    this.members = Array.from({ length: count }, (_, at) => new FoldMember(this, at + 1, count))
    const tick = (): void => {
      for (const { folds } of this.members) folds.tick()
      this.time.after(50, tick)
    }
    tick()
  }

  get first(): FoldMember {
    return this.members[0] as FoldMember
  }

  /** Carries out a change on every member. */
  apply(change: (documents: FakeDocuments) => void): void {
    const index = ++this.index
    for (const { documents, folds } of this.members) {
      change(documents)
      folds.applied(index)
    }
  }

  write(name: string, update: string): void {
    this.apply((documents) => documents.write(name, update))
  }

  append(method: 'fold' | 'hold', args: Uint8Array): number {
    this.proposed.push(method)
    const index = this.index + 1
    const copy = args.slice()
    this.time.after(5, () =>
      this.apply((documents) => {
        if (method === 'fold') documents.fold(copy)
        else documents.hold(text(new ByteReader(copy).blob()))
      }),
    )
    return index
  }

  send(from: number, to: number, payload: Uint8Array): boolean {
    const other = this.members[to - 1]
    if (other?.isLinked !== true || this.members[from - 1]?.isLinked !== true) return false
    const frame = payload.slice()
    this.time.after(1, () => other.folds.message(from, frame))
    return true
  }

  /** The base that every member has; throws if they differ. */
  base(name: string): string {
    const bases = new Set(this.members.map(({ documents }) => text(documents.all.get(name)?.base ?? emptyBytes)))
    if (bases.size !== 1) throw new Error('members have different bases')
    return [...bases].join('')
  }
}
