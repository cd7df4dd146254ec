/** Stands between a Byzantine member and one of its links, and falsifies answers, histories, watches and co-signatures. */
import { ByteWriter, Fields, concatBytes, latin1 } from '../../../../base/index.ts'
import { decodeFrameCommand, decodeSyncEntry, isFrameCommand, writeEvent } from '../../../../execution/index.ts'
import { encodeSyncEntry } from '../../../../execution/format/sync-entry.ts'
import { handshakeFormat } from '../../../../net/index.ts'
import { signatureBytes } from '../../../../src/proofs/receipt-head.ts'
import { answerLies } from '../../../simulator/coverage-table/receipt-rows.ts'
import type { Life } from '../../../../src/testing/runtime/process.ts'
import type { LinkTap, TappedLink } from '../../../../src/testing/runtime/socket.ts'
import {
  CommandBatchWriter,
  WatchUpdateWriter,
  decodeCall,
  decodeReply,
  encodeReply,
  forEachCommand,
  frameKinds,
  readWatchRequests,
} from '../../../../src/wire/index.ts'
import type { WireWatchRequest } from '../../../../src/wire/index.ts'
import { answerBehaviours, execute, reuseNumber } from './answers.ts'
import type { Request } from './answers.ts'
import type { Histories } from './histories.ts'
import type { Knowledge } from './knowledge.ts'

const cutOffMs = 300
const ignore = (): void => undefined

export class DeceivingLink implements LinkTap {
  private readonly link: TappedLink
  private readonly life: Life
  private readonly known: Knowledge
  private readonly histories: Histories
  /** What follows the result of each command that was given to the member, by its tag. */
  private readonly submitted = new Map<number, (result: Uint8Array) => void>()
  /** The ids of the calls for the member history. */
  private readonly questions = new Set<number>()
  private tags = 0
  private version = 0

  constructor(link: TappedLink, life: Life, known: Knowledge, histories: Histories) {
    this.link = link
    this.life = life
    this.known = known
    this.histories = histories
  }

  takesReceived(frame: Uint8Array): boolean {
    const [version = 0, kind] = frame
    if (version === handshakeFormat) return false
    this.version = version
    const payload = frame.subarray(2)
    if (kind === frameKinds.watch) return this.takesWatches(payload)
    if (kind === frameKinds.call) {
      const { id, method } = decodeCall(payload)
      if (method === 'memberHistory') this.questions.add(id)
    }
    if (kind !== frameKinds.commands) return false
    forEachCommand(payload, (tag, bytes, start, end) => this.command(tag, bytes.slice(start, end)))
    return true
  }

  takesSent(frame: Uint8Array): boolean {
    const [version, kind] = frame
    if (version === handshakeFormat) return false
    const payload = frame.subarray(2)
    if (kind === frameKinds.reply) return this.takesReply(payload)
    if (kind === frameKinds.receipts && this.known.choose(['false cosignature']) !== undefined) {
      this.link.send(concatBytes([frame.subarray(0, -signatureBytes), this.known.random.bytes(signatureBytes)]))
      return true
    }
    if (kind !== frameKinds.results) return false
    forEachCommand(payload, (tag, bytes, start, end) => this.submitted.get(tag)?.(bytes.slice(start, end)))
    return true
  }

  private frameOf(kind: number, payload: Uint8Array): Uint8Array {
    return concatBytes([Uint8Array.of(this.version, kind), payload])
  }

  private tagged(kind: number, tag: number, bytes: Uint8Array): Uint8Array {
    const batch = new CommandBatchWriter(bytes.length + 16)
    batch.add(tag, bytes)
    return this.frameOf(kind, batch.take())
  }

  private command(tag: number, command: Uint8Array): void {
    const { histories, known, life, link } = this
    const answer = (result: Uint8Array): void => link.send(this.tagged(frameKinds.results, tag, result))
    const submit: Request['submit'] = (one, then) => {
      this.submitted.set(++this.tags, then)
      link.deliver(this.tagged(frameKinds.commands, this.tags, one))
    }
    if (!isFrameCommand(command)) return submit(command, answer)
    const frame = decodeFrameCommand(command)
    known.see(frame)
    const after = (delayMs: number, run: () => void): void => void life.scheduler.after(delayMs, run)
    const request = { known, histories, frame, knownEpoch: this.knownEpoch, submit, answer, after }
    if (known.choose(['reused number'], 0.1) !== undefined) reuseNumber(request)
    const lie = histories.epochs && known.choose(answerLies, this.isInformed ? 1 : undefined)
    if (lie === undefined) execute(request, answer)
    else answerBehaviours[lie](request)
  }

  private get client(): string {
    return this.link.remote.slice(0, this.link.remote.indexOf(':'))
  }

  private get isInformed(): boolean {
    return this.known.parts.users.informed.has(this.client)
  }

  /** A client that can reach all members when it connects must learn the newest epoch from them. */
  private get knownEpoch(): number {
    const { log, users } = this.known.parts
    return this.isInformed ? log.epoch : (users.epochs.get(this.client) ?? 0)
  }

  private takesReply(payload: Uint8Array): boolean {
    const reply = decodeReply(payload)
    if (!this.questions.delete(reply.id) || !reply.ok) return false
    // A client that has only the addresses of liars needs a true history at some time.
    const rate = this.isInformed ? 1 : Math.min(0.5, this.known.parts.knobs.lieRate)
    const proof = this.histories.instead(new Uint8Array(new Fields(reply.value, 'a history').bytes('proof')), rate)
    if (proof.length < (this.histories.epochs?.proof.length ?? 0)) this.cutOffClient()
    this.link.send(this.frameOf(frameKinds.reply, encodeReply({ ...reply, value: { proof } })))
    return true
  }

  /** While faults last, keeps the client from asking the other members for a newer history. */
  private cutOffClient(): void {
    const { adversary, names } = this.known.parts.world
    if (!adversary.isActive || this.knownEpoch === 0) return
    this.known.parts.world.partition(this.client, names)
    adversary.after(cutOffMs, () => this.known.parts.world.heal(this.client, names))
  }

  /** Keeps new watches from the member. They get nothing, or a false event. */
  private takesWatches(payload: Uint8Array): boolean {
    const opened = new Map<number, WireWatchRequest>()
    readWatchRequests(payload, {
      open: (id, one) => opened.set(id, one),
      close: ignore,
      credit: ignore,
      progress: ignore,
    })
    if (opened.size === 0 || this.known.choose(['false watch']) === undefined) return false
    const updates = new WatchUpdateWriter()
    for (const [id, request] of opened) {
      const revision = Math.max(request.fromRevision, 1 + this.known.parts.world.watched.history.revision)
      updates.opened(id, revision - 1)
      const event = this.known.random.chance(0.8) ? this.falseEvent(request, revision) : undefined
      if (event !== undefined) updates.events([id], false, revision, event)
    }
    this.link.send(this.frameOf(frameKinds.watchEvents, updates.take()))
    return true
  }

  /** Grants a lock to a waiter, or ends an entry. */
  private falseEvent({ range: { start, end } }: WireWatchRequest, revision: number): Uint8Array | undefined {
    const { known } = this
    const isWatched = (key: string): boolean =>
      end === undefined ? key === latin1(start) : key >= latin1(start) && key < latin1(end)
    const [key, record] = known.recent([...known.parts.log.syncEntries].filter(([one]) => isWatched(one))) ?? []
    if (key === undefined || record === undefined) return undefined
    const entry = decodeSyncEntry(record.value)
    const kind = entry.token === 0 && known.random.chance(0.8) ? 'put' : 'delete'
    const value = (): Uint8Array => encodeSyncEntry({ ...entry, token: revision })
    const place = { revision, position: 0, lastOfRevision: true, previous: () => undefined }
    const writer = new ByteWriter(256)
    writeEvent(writer, { ...record, ...place, version: record.version + 1, kind, key, value }, true, false)
    return writer.take()
  }
}
