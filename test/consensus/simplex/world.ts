/**
 * Simulates Simplex members in virtual time, with delayed, lost and duplicated messages, crashes and Byzantine members.
 */
import { createHash } from 'node:crypto'
import { ByteReader, ByteWriter, latin1, utf8 } from '../../../base/index.ts'
import { encodeBlock, decodeNote, encodeNote, readMessage, writeMessage } from '../../../consensus/simplex/codec.ts'
import type { Effects, FinalBlock } from '../../../consensus/simplex/effects.ts'
import { votesConflict } from '../../../consensus/simplex/evidence.ts'
import { Simplex } from '../../../consensus/simplex/simplex.ts'
import type { Content } from '../../../consensus/simplex/options.ts'
import type { Validity } from '../../../consensus/simplex/chain-rules.ts'
import { nextIndexOf } from '../../../consensus/simplex/types.ts'
import type { Base, Block, Message, Note, Vote } from '../../../consensus/simplex/types.ts'
import type { Random } from '../../../base/index.ts'
import { seededRandom } from '../../net/schedulers.ts'

export const delayMs = 50

const sha256 = (bytes: Uint8Array): Uint8Array => createHash('sha256').update(bytes).digest()

/** The size and the faults of a run. */
export interface RunOptions {
  readonly members?: number
  /** Until this time a third of all messages is lost and the others take long. */
  readonly calmFromMs?: number
  readonly crashes?: boolean
  readonly blackouts?: boolean
  /** The Byzantine behaviour of the last f members. */
  readonly liar?: 'silent' | 'twins' | 'signer' | 'replayer' | 'clock'
  /** The members of the epochs after the first one. */
  readonly epochs?: readonly (readonly number[])[]
  /** The number of batches that clients submit. */
  readonly batches?: number
}

const base: Base = {
  epoch: 0,
  view: 1,
  hash: latin1(sha256(utf8('cluster'))),
  nextIndex: 2,
  logTime: 0,
  wallTime: 0,
  certificate: undefined,
}

/** One member's batches. All members know the ids, but each receives a batch at a different time. */
class Batches implements Content {
  readonly known = new Set<string>()
  readonly done = new Set<string>()
  /** The changes that the operator has signed, by the epochs that they end. */
  readonly changes = new Map<number, Uint8Array>()
  epoch = 0

  get change(): Uint8Array | undefined {
    return this.changes.get(this.epoch)
  }

  get isWaiting(): boolean {
    return this.known.size > this.done.size || this.change !== undefined
  }

  next(_view: number, taken: ReadonlySet<string>): readonly string[] {
    return [...this.known].filter((id) => !taken.has(id) && !this.done.has(id)).slice(0, 8)
  }

  judge({ batches, change, epoch }: Block, taken: ReadonlySet<string>): Validity {
    if (change !== undefined && change.join() !== this.changes.get(epoch)?.join()) return 'wait'
    if (batches.some((id) => taken.has(id) || this.done.has(id))) return 'never'
    return batches.every((id) => this.known.has(id)) ? 'yes' : 'wait'
  }

  lacks(batches: readonly string[]): boolean {
    return !batches.every((id) => this.known.has(id))
  }

  ordered({ batches }: Block): void {
    for (const id of batches) {
      if (this.done.has(id)) throw new Error('a batch is in the log twice')
      this.done.add(id)
      this.known.add(id)
    }
  }
}

interface Member {
  readonly id: number
  readonly isLiar: boolean
  /** Twins (two members with one key) each reach a different part of the cluster. */
  readonly side: number
  simplex: Simplex
  content: Batches
  disk: Uint8Array[]
  /** Effects that are not persisted until something depends on them. */
  unsaved: Effects[]
  isUp: boolean
  life: number
  log: string[]
  /** The finalized blocks, for members that need to catch up. */
  archive: FinalBlock[]
  /** The last block of each finished epoch, as persisted. */
  ends: FinalBlock[]
}

type Run = () => void

export class World {
  readonly members: Member[] = []
  /** Describes the violation that was found, if any. */
  wrong = ''
  /** Members for which some member holds two conflicting votes. */
  readonly accused = new Set<number>()
  nowMs = 0
  private readonly options: RunOptions
  private readonly random: Random
  private readonly count: number
  private readonly signed = new Set<string>()
  private readonly events: { readonly atMs: number; readonly number: number; readonly run: Run }[] = []
  private planned = 0
  private readonly heard: Message[] = []
  private readonly calmFromMs: number
  /** The members of each epoch. */
  private readonly sets: readonly (readonly number[])[]

  constructor(seed: number, options: RunOptions) {
    this.options = options
    this.random = seededRandom(seed)
    this.count = options.members ?? 4
    this.calmFromMs = options.calmFromMs ?? 2_000
    this.sets = [Array.from({ length: this.count }, (_, at) => at + 1), ...(options.epochs ?? [])]
    const faulty = Math.floor((this.count - 1) / 3)
    for (let id = 1; id <= this.count; id++) {
      const isLiar = options.liar !== undefined && id > this.count - faulty
      if (isLiar && options.liar === 'silent') continue
      for (let side = 0; side < (isLiar && options.liar === 'twins' ? 2 : 1); side++) this.add(id, isLiar, side)
    }
    for (let at = 0; at < (options.batches ?? 20); at++)
      this.plan(at * 60, () => this.bring(latin1(sha256(utf8(`batch ${at}`)))))
    for (const [at, ids] of (options.epochs ?? []).entries())
      this.plan(400 + at * 500, () => this.change(at, Uint8Array.from(ids)))
    for (const id of new Set(this.sets.flat())) if (id > this.count) this.add(id, false, 0)
    const until = this.calmFromMs + 1_000
    if (options.crashes === true)
      for (let at = 200; at < until; at += 300) this.plan(at, () => this.crash(this.pick(this.honest)))
    if (options.blackouts === true)
      for (const at of [700, 1_500, until]) this.plan(at, () => this.honest.forEach((one) => this.crash(one)))
  }

  get honest(): Member[] {
    return this.members.filter(({ isLiar }) => !isLiar)
  }

  /** The honest members of the last epoch. */
  private get lasting(): Member[] {
    return this.honest.filter(({ id }) => this.sets.at(-1)?.includes(id))
  }

  private below(end: number): number {
    return this.random.u32() % end
  }

  private pick<T>(from: readonly T[]): T {
    return from[this.below(from.length)] as T
  }

  private plan(afterMs: number, run: Run): void {
    const event = { atMs: this.nowMs + afterMs, number: this.planned++, run }
    let at = this.events.length
    while (at > 0 && (this.events[at - 1]?.atMs ?? 0) > event.atMs) at--
    this.events.splice(at, 0, event)
  }

  private add(id: number, isLiar: boolean, side: number): void {
    const content = new Batches()
    const member = {
      id,
      isLiar,
      side,
      content,
      disk: [],
      unsaved: [],
      isUp: true,
      life: 0,
      log: [],
      archive: [],
      ends: [],
    } as unknown as Member
    this.members.push(member)
    this.open(member)
  }

  private open(member: Member): void {
    member.log = []
    member.archive = []
    member.unsaved = []
    member.content.done.clear()
    this.begin(member, base)
    this.tick(member, member.life)
  }

  /** Starts a member's Simplex instance in the epoch of `from`. */
  private begin(member: Member, from: Base): void {
    const { id, isLiar } = member
    const rate = 0.99 + (id % 3) * 0.01
    const text = (vote: Omit<Vote, 'signer' | 'signature'>, signer: number): string =>
      JSON.stringify([vote.kind, vote.epoch, vote.view, vote.hash, vote.clock, vote.wall, signer])
    const times = (): Pick<Vote, 'clock' | 'wall'> => {
      const clock = isLiar && this.options.liar === 'clock' ? this.below(1_000_000) : Math.floor(this.nowMs * rate)
      return { clock, wall: clock }
    }
    const ports = {
      hashOf: (block: Block) => latin1(sha256(encodeBlock(block))),
      sign: (vote: Omit<Vote, 'signer' | 'signature'>) => {
        this.signed.add(text(vote, id))
        return new Uint8Array(64)
      },
      verify: (vote: Vote) => this.signed.has(text(vote, vote.signer)),
      suspect: (one: Vote, other: Vote) => {
        if (![one, other].every((vote) => this.signed.has(text(vote, vote.signer)))) return
        this.accused.add(one.signer)
        const isHonest = this.honest.some((member) => member.id === one.signer)
        if (isHonest || !votesConflict(one, other)) this.wrong ||= `member ${one.signer} is accused`
      },
      times,
      middle: () => undefined,
    }
    const members = this.sets[from.epoch] as number[]
    const { content } = member
    content.epoch = from.epoch
    member.simplex = new Simplex(
      { self: id, members, base: from, delayMs, ports, content },
      member.disk.map(decodeNote),
      this.nowMs,
    )
    const known = member.ends[from.epoch]
    if (known === undefined) return
    const { block, certificate, tail } = known
    member.simplex.step(id, { type: 'chain', blocks: [block, ...tail], certificate }, this.nowMs)
  }

  /** Starts the next epoch as soon as the last block of the current one is persisted. */
  private nextEpoch(member: Member, end: FinalBlock): void {
    const { life, simplex } = member
    this.plan(1 + this.below(3), () => {
      if (member.life !== life || member.simplex !== simplex) return
      const { block, certificate, hash } = end
      const { logTime, view, wallTime } = block
      member.ends[block.epoch] = end
      const place = { epoch: block.epoch + 1, view, hash, nextIndex: nextIndexOf(block) }
      this.begin(member, { ...place, logTime, wallTime, certificate })
      this.settle(member)
    })
  }

  /** The operator has signed a change. */
  private change(epoch: number, change: Uint8Array): void {
    for (const { content, isUp, simplex } of this.members) {
      content.changes.set(epoch, change)
      if (isUp) simplex.contentChanged(this.nowMs)
    }
    for (const member of this.members) if (member.isUp) this.settle(member)
  }

  private tick(member: Member, life: number): void {
    if (member.life !== life || !member.isUp) return
    member.simplex.tick(this.nowMs)
    this.settle(member)
    this.plan(10, () => this.tick(member, life))
  }

  /** Carries out a member's pending effects. A write takes time, during which the member may crash. */
  private settle(member: Member): void {
    const { life, simplex } = member
    while (simplex.hasEffects) {
      const effects = simplex.take()
      for (const { to, message } of effects.messages) this.send(member, to, message)
      member.archive.push(...effects.final)
      for (const { block, hash } of effects.final) {
        member.log.push(hash)
        if (block.logTime > this.nowMs * 1.01 + 1) this.wrong ||= 'the log is ahead of every honest clock'
      }
      member.unsaved.push(effects)
      if (effects.held.length === 0) continue
      const all = member.unsaved
      member.unsaved = []
      this.plan(1 + this.below(3), () => {
        const notes = all.flatMap((one) => one.notes.map((note: Note) => encodeNote(note)))
        // A crash may leave the first part of a write.
        member.disk.push(...(member.life === life ? notes : notes.slice(0, this.below(notes.length + 1))))
        if (member.life !== life) return
        for (const one of all) {
          for (const { to, message } of one.held) this.send(member, to, message)
          simplex.saved(one, this.nowMs)
        }
        this.settle(member)
      })
    }
    if (simplex.end !== undefined) this.nextEpoch(member, simplex.end)
  }

  private send(from: Member, to: number, message: Message): void {
    const writer = new ByteWriter()
    writeMessage(writer, message)
    const bytes = writer.take()
    this.heard.push(message)
    for (const other of this.members) {
      if (other.id === from.id || (to !== 0 && other.id !== to)) continue
      const isUnseen =
        this.options.liar === 'twins' &&
        (from.isLiar || other.isLiar) &&
        (from.id + other.id + from.side + other.side) % 2 === 0
      if (!isUnseen) this.deliver(from, other, bytes)
    }
  }

  private deliver(from: Member, to: Member, bytes: Uint8Array): void {
    const isEarly = this.nowMs < this.calmFromMs
    if (isEarly && this.below(10) < 3) return
    this.plan(1 + this.below(isEarly ? 150 : 8), () => {
      if (to.isUp) this.receive(from, to, readMessage(new ByteReader(bytes)))
    })
  }

  private receive(from: Member, to: Member, message: Message): void {
    if (message.type === 'want') this.answer(to, from, message.hash, message.index)
    else to.simplex.step(from.id, message, this.nowMs)
    if (to.isLiar) this.lie(to, message)
    this.settle(to)
  }

  private answer(member: Member, to: Member, hash: string, index: number): void {
    const { archive, simplex } = member
    const block = simplex.chain.get(hash)
    const behind = archive.filter((one) => one.block.index >= index)
    const some = behind.filter((one) => one.block.epoch === behind[0]?.block.epoch)
    const last = some.findLast((one) => one.certificate !== undefined)
    const blocks = last === undefined ? [] : some.slice(0, some.indexOf(last) + 1).map((one) => one.block)
    if (last !== undefined)
      this.send(member, to.id, { type: 'chain', blocks: [...blocks, ...last.tail], certificate: last.certificate })
    else if (block !== undefined) this.send(member, to.id, { type: 'chain', blocks: [block], certificate: undefined })
  }

  private lie(liar: Member, message: Message): void {
    if (this.options.liar === 'replayer') this.send(liar, 0, this.pick(this.heard))
    if (this.options.liar !== 'signer' || message.type !== 'vote') return
    const { epoch, view, hash } = message.vote
    for (const kind of ['notarize', 'nullify', 'finalize'] as const) {
      if (this.below(3) > 0) continue
      const subject = {
        kind,
        epoch,
        view,
        hash: kind === 'nullify' ? '' : hash.padEnd(32, 'x'),
        clock: this.nowMs,
        wall: 0,
      }
      this.signed.add(JSON.stringify([kind, epoch, view, subject.hash, subject.clock, 0, liar.id]))
      const vote = { ...subject, signer: liar.id, signature: new Uint8Array(64) }
      this.send(liar, 1 + this.below(this.count), { type: 'vote', vote })
    }
  }

  private crash(member: Member): void {
    if (!member.isUp) return
    member.isUp = false
    member.life++
    this.plan(50 + this.below(200), () => {
      member.isUp = true
      this.open(member)
      this.settle(member)
    })
  }

  private bring(id: string): void {
    for (const { content, isUp, simplex } of this.members) {
      content.known.add(id)
      if (isUp) simplex.contentChanged(this.nowMs)
    }
    for (const member of this.members) if (member.isUp) this.settle(member)
  }

  /** Runs until all honest members have ordered everything, or the time is up. Returns whether they have. */
  run(untilMs: number): boolean {
    for (;;) {
      const event = this.events.shift()
      if (event === undefined || event.atMs > untilMs || this.wrong !== '') return false
      this.nowMs = event.atMs
      event.run()
      const isDone = this.lasting.every(
        ({ content, isUp, simplex }) =>
          isUp &&
          simplex.epoch === this.sets.length - 1 &&
          !content.isWaiting &&
          content.done.size === (this.options.batches ?? 20),
      )
      if (isDone && this.nowMs > this.calmFromMs + 2_000) return this.agree()
    }
  }

  /** Describes each member's state, for debugging. */
  describe(): string {
    const all = this.members.map(({ content, id, isUp, log, simplex }) => {
      const { epoch, finalView, isBusy, view } = simplex
      return JSON.stringify({
        id,
        isUp,
        epoch,
        view,
        finalView,
        isBusy,
        blocks: log.length,
        batches: content.done.size,
      })
    })
    return all.join('; ')
  }

  private agree(): boolean {
    const longest = this.honest.map(({ log }) => log).sort((a, b) => b.length - a.length)[0] ?? []
    for (const { id, log } of this.honest) {
      if (log.some((hash, at) => hash !== longest[at])) this.wrong ||= `member ${id} has another log`
    }
    return this.wrong === ''
  }
}
