/**
 * One seeded run of the content checker. Devices edit a document through partitions, crashes, folds, `forgetDoc`, long absences,
 * crowds of other writers and restores. In the end the document must equal the reference.
 * A change may be missing only after a restore, and only if it was reported.
 * The order of text and of the movable list may differ only where changes have crossed (`crossings.ts`).
 */
import { below } from '../../../base/index.ts'
import { Doc, quietMoment } from '../../../crdt/index.ts'
import type { Receipt } from '../../../src/api/index.ts'
import { MemoryDisk } from '../../../src/documents/offline/memory.ts'
import { MeshFixture } from '../../mesh/fixture.ts'
import type { Device } from '../../mesh/fixture.ts'
import { Crossings } from './crossings.ts'
import { Reference, contentOf, countsIn } from './reference.ts'

const dayMs = 86_400_000
/** `c` and `d` are processes on one storage. The office is in no mesh, and always online. */
const hosts = ['a', 'b', 'c', 'd']
const steps = 50
/** More writers than a snapshot counts. */
const crowd = 1_010

export interface Verdict {
  readonly failure: string | undefined
  readonly changes: number
  readonly leftOut: number
  /** How many of them were only on a device that was lost. The others were reported to their authors. */
  readonly lostWithDevice: number
  /** The requests with rebased changes. */
  readonly rebases: number
  /** 1 if insertions that have crossed are in another order than the reference has. */
  readonly swapped: number
  /** The same for the elements of the movable list. */
  readonly moved: number
}

export class ContentRun {
  private readonly seed: number
  private readonly shed: MeshFixture
  private readonly reference: Reference
  private readonly crossings: Crossings
  private readonly trace: (line: string) => void
  private readonly devices = new Map<string, Device>()
  private readonly everyDevice: Device[] = []
  private readonly receipts: Receipt[] = []
  /** The changes that a device other than `a` has shown. */
  private readonly passedOn = new Set<number>()
  private backup: ReturnType<MeshFixture['log']['backup']> | undefined
  private isRestored = false
  private skippedMs = 0
  private failure: string | undefined

  constructor(seed: number, trace: (line: string) => void = () => undefined) {
    this.seed = seed
    this.trace = trace
    this.shed = new MeshFixture(seed)
    this.reference = new Reference(this.shed.random)
    this.crossings = new Crossings(this.reference.writers)
    const { time, disks, log } = this.shed
    const fold = log.fold.bind(log)
    log.fold = (name, compact) =>
      fold(name, (doc) => {
        this.crossings.look(doc)
        const { graph } = doc.core.state
        compact?.(doc)
        this.reference.depths.folded(graph, doc.core.state.graph)
      })
    time.wallMs = () => dayMs + this.skippedMs + time.monotonicMs()
    disks.set('c', new MemoryDisk()).set('d', disks.get('c'))
  }

  async run(): Promise<Verdict> {
    const { shed, devices } = this
    shed.foldWhenHeld()
    await this.start('office')
    await shed.time.until(this.edit('office').anchored())
    if (this.hasCrowds) {
      shed.addWriters(crowd)
      this.skippedMs += 20 * dayMs
    }
    for (const host of hosts) (await this.start(host)).online()
    await shed.time.pass(1_200)
    for (const host of hosts) devices.get(host).online(false)
    for (let step = 0; step < steps; step++) {
      if (this.hasCrowds && step % 20 === 19) shed.addWriters(crowd)
      if (this.hasCrowds && step === 30) await this.restart(hosts, 30 * dayMs)
      const what = await this.step(hosts[this.below(hosts.length)])
      await shed.time.pass([1, 5, 100, 400, 1_200][this.below(5)])
      this.look(what)
    }
    const losesDevice = this.seed % 4 === 1
    if (losesDevice) {
      await devices.get('a').kill()
      devices.delete('a')
    }
    shed.network.healAll()
    for (const device of devices.values()) device.online()
    await shed.time.pass(3_000)
    for (let left = 60; left > 0 && !this.isSettled(); left--) await shed.time.pass(1_000)
    this.look('end')
    return this.judge(losesDevice)
  }

  /** Such a run has one absence, of 30 days, in which the first crowd is forgotten. */
  private get hasCrowds(): boolean {
    return this.seed % 10 === 2
  }

  private async step(host: string): Promise<string> {
    const { network } = this.shed
    const dice = this.below(40)
    const isUp = this.below(5) < 2
    if (dice < 16) this.edit(host)
    else if (dice < 20) this.edit('office')
    else if (dice < 26) this.devices.get(host).online(isUp)
    else if (dice < 28) for (const other of hosts) network.partition(host, other)
    else if (dice < 30) network.healAll()
    else if (dice < 32) await this.restart([host], 0)
    else if (dice < 34) this.shed.forget((doc) => quietMoment(doc, doc.events - 1)?.version ?? doc.settledAt)
    else if (dice < 37) await this.shed.time.until(this.devices.get('office').forget())
    else if (this.seed % 4 === 3) this.backUpOrRestore()
    else if (dice === 37 && !this.hasCrowds) await this.restart(hosts, (isUp ? 29 : 45) * dayMs)
    else this.paste()
    return `${dice} ${host} ${isUp}`
  }

  private async start(host: string): Promise<Device> {
    const history = this.seed % 3 === 0 && host !== 'a' && host !== 'c' ? 'recent' : 'all'
    const device = await this.shed.device(host, { history }, host !== 'office')
    if (host === 'office') device.online()
    this.devices.set(host, device)
    this.everyDevice.push(device)
    return device
  }

  private async restart(some: readonly string[], afterMs: number): Promise<void> {
    for (const host of some) await this.devices.get(host).kill()
    this.skippedMs += afterMs
    for (const host of some) await this.start(host)
  }

  private edit(host: string): Receipt {
    const receipt = this.devices.get(host).note.change((doc) => this.reference.edit(doc))
    this.receipts.push(receipt)
    return receipt
  }

  /** Enough bytes that the handles with `history: 'recent'` drop some. */
  private paste(): void {
    const { note } = this.devices.get('office')
    note.change((doc) => doc.register('picture').set(new Uint8Array(66_000)))
    note.change((doc) => doc.register('picture').set(null))
  }

  private backUpOrRestore(): void {
    const { log } = this.shed
    if (this.backup === undefined) {
      log.fold('n')
      this.backup = log.backup()
      return
    }
    for (const device of this.devices.values()) device.online(false)
    log.restore(this.backup)
    this.devices.get('office').online()
    this.backup = undefined
    this.isRestored = true
  }

  private look(what: string): void {
    const lines = [...this.devices].map(([host, { note }]) => {
      const counts = countsIn(note)
      this.crossings.look(note['pipeline'].copy.doc)
      for (const [change, count] of counts) {
        if (count !== 1) this.failure ??= `${host} shows change ${change} ${count} times`
        if (host !== 'a') this.passedOn.add(change)
      }
      return `${host}(${note.open}) ${[...counts.keys()].join()}`
    })
    this.trace(`${what}: ${lines.join('  ')}`)
  }

  private committed(): Doc {
    const { base, updates } = this.shed.log.documents.get('n')
    const doc = base.length === 0 ? new Doc({ replica: 0 }) : Doc.decode(base, { replica: 0 })
    doc.load(updates.map(({ update }) => update))
    return doc
  }

  private isSettled(): boolean {
    const content = JSON.stringify(contentOf(this.committed()))
    return [...this.devices.values()].every(
      ({ note }) => note.open === 0 && JSON.stringify(contentOf(note)) === content,
    )
  }

  private judge(losesDevice: boolean): Verdict {
    const doc = this.committed()
    const counts = countsIn(doc)
    const copies = this.everyDevice.flatMap(({ warnings }) => warnings.flatMap(({ kept }) => kept?.read() ?? []))
    const reported = new Set(copies.flatMap((copy) => [...countsIn(copy).keys()]))
    const missing = [...this.receipts.keys()].filter((change) => !counts.has(change))
    if (!this.isSettled()) this.failure ??= 'the devices and the log do not come to agree'
    let lostWithDevice = 0
    for (const change of missing) {
      const { state } = this.receipts[change]
      if (losesDevice && !this.passedOn.has(change) && state === 'local') lostWithDevice++
      else if (!(this.isRestored && reported.has(change)))
        this.failure ??= `change ${change} is missing; it is ${state}, and ${reported.has(change) ? '' : 'not '}reported`
    }
    if (!this.isRestored && copies.length > 0) this.failure ??= 'changes were reported as not placed without a restore'
    this.crossings.look(doc)
    const [swapped, moved] = [Number(this.compare(doc)), Number(this.compareCards(doc))]
    const rebases = this.shed.log.merges.filter(({ lease }) => lease !== 0).length
    return {
      failure: this.failure,
      changes: this.receipts.length,
      leftOut: missing.length,
      lostWithDevice,
      rebases,
      swapped,
      moved,
    }
  }

  /** Compares the content with the reference. Returns whether insertions that have crossed are in another order. */
  private compare(doc: Doc): boolean {
    const { reference, crossings } = this
    const counts = countsIn(doc)
    const has = (change: number): boolean => counts.has(change)
    const [found, { notes, ...others }] = [contentOf(doc), reference.contentWith(has)]
    for (const [name, wanted] of Object.entries(others)) {
      if (String(found[name]) !== String(wanted))
        this.failure ??= `${name} is ${String(found[name])}, not ${String(wanted)}`
    }
    if (found.notes === notes) return false
    this.failure ??= reference.notesOrder.faultOf(found.notes, has)
    const stretch = reference.notes.unexplained(notes, found.notes, (a, b) => crossings.has(a, b))
    if (stretch !== undefined) this.failure ??= `notes is ${found.notes}, not ${notes}: see ${stretch}`
    return true
  }

  /** The same for the movable list. */
  private compareCards(doc: Doc): boolean {
    const { cards } = this.reference
    const counts = countsIn(doc)
    const [found, wanted] = [contentOf(doc).cards, cards.cardsWith((change) => counts.has(change))]
    if (String(found) === String(wanted)) return false
    const unsettled = cards.unsettled((a, b) => this.crossings.has(a, b))
    const summaryOf = (all: string[]): string => String([all.toSorted(), all.filter((card) => !unsettled.has(card))])
    if (summaryOf(found) !== summaryOf(wanted)) this.failure ??= `cards is ${String(found)}, not ${String(wanted)}`
    return true
  }

  private below(bound: number): number {
    return below(this.shed.random, bound)
  }
}
