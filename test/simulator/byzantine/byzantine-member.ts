/**
 * Makes a member of a virtual BFT cluster Byzantine. The member runs the unmodified product, but its consensus messages
 * pass through this interceptor, which alters, withholds or fabricates them and signs them with the member's own key.
 */
import { ByteReader, ByteWriter, concatBytes, fromHex, fromLatin1, latin1 } from '../../../base/index.ts'
import type { KeyPair, Keys } from '../../../base/index.ts'
import { encodeBlock, readMessage, voteText, writeMessage } from '../../../consensus/simplex/index.ts'
import type { Block, Message, Proposal, Vote } from '../../../consensus/simplex/index.ts'
import { signedBatchesFlag, signedEntry } from '../../../execution/index.ts'
import { decodeHandshake, handshakeFormat, protocolVersions } from '../../../net/index.ts'
import type { Hello, Link } from '../../../net/index.ts'
import type { NodeStatus } from '../../../src/api/index.ts'
import type { Folding } from '../../../src/replica/index.ts'
import { batchText } from '../../../src/replica/simplex/index.ts'
import { nodeCrypto } from '../../../src/disk/index.ts'
import { frameKinds } from '../../../src/wire/index.ts'
import type { SeededRandom } from '../../../src/testing/runtime/random.ts'
import type { FrameInterceptor } from '../../../src/testing/runtime/socket.ts'
import type { Adversary } from './adversary.ts'
import type { ImpostorPlan } from './impostor.ts'
import { simulatedKeys } from '../../../src/testing/ports/keys.ts'

/** One Byzantine behaviour. Where a hook is omitted, the member behaves honestly. */
export interface ByzantineBehaviour {
  /** Returns the messages that a peer receives in place of `message`. */
  readonly rewriteMessage?: (message: Message, to: string) => readonly Message[]
  /** Whether a peer gets a batch of commands. */
  readonly sendsBatchTo?: (to: string) => boolean
  /**
   * Whether a peer gets the remaining kinds of frames, such as requests for missing data and replies that data is
   * unavailable.
   */
  readonly sendsOtherTo?: (to: string) => boolean
  /** Returns the frames to send in place of a frame of any kind, or undefined to leave the frame to the other hooks. */
  readonly rewriteFrame?: (link: Link, header: Uint8Array, payload: Uint8Array) => readonly Uint8Array[] | undefined
  /** A peer has introduced itself. */
  readonly onHello?: (hello: Hello) => void
  /** Returns the port by which the member folds documents. */
  readonly folding?: (honest: Folding) => Folding
  /** A peer has sent a message. */
  readonly onMessage?: (message: Message) => void
  /** A peer has sent a batch. */
  readonly onBatch?: (batch: Uint8Array) => void
}

/** The first payload byte of a BFT frame, which gives its kind. */
export const payloadKinds = { messages: 0, batch: 1, wanted: 2, state: 8 } as const

/** For how many views a crafted batch can be ordered. */
export const viewsAhead = 20

export interface ByzantineMemberOptions {
  readonly adversary: Adversary
  readonly random: SeededRandom
  /** The member's status, once it runs. */
  readonly status: () => NodeStatus | undefined
  /** Called whenever the member deviates from the protocol. */
  readonly lied: () => void
}

export class ByzantineMember implements FrameInterceptor {
  readonly adversary: Adversary
  readonly random: SeededRandom
  /** The member's port for keys. It captures the key pair, so that altered messages can be signed. */
  readonly keys: Keys
  private readonly options: ByzantineMemberOptions
  private readonly behaviour: ByzantineBehaviour
  private readonly links = new Map<string, Link>()
  private pair: KeyPair | undefined
  private known: Pick<NodeStatus, 'clusterId' | 'id'> | undefined
  private version = 0
  private signsBatches = false

  constructor(options: ByzantineMemberOptions, behaviour: (byzantine: ByzantineMember) => ByzantineBehaviour) {
    this.options = options
    this.adversary = options.adversary
    this.random = options.random
    this.keys = {
      ...simulatedKeys,
      pair: (seed) => {
        const pair = simulatedKeys.pair(seed)
        // Later pairs are those of rounds of key generation.
        this.pair ??= pair
        return pair
      },
    }
    this.behaviour = behaviour(this)
  }

  /** The members that are linked. */
  get peers(): readonly string[] {
    return [...this.links.keys()]
  }

  /** The other Byzantine members, which sign whatever this one asks for. */
  get accomplices(): readonly ByzantineMember[] {
    return [...this.adversary.members.values()].filter((one) => one !== this && one.member !== undefined)
  }

  /** This member's cluster id and member id, once it has joined. */
  private get member(): Pick<NodeStatus, 'clusterId' | 'id'> | undefined {
    if (this.known !== undefined) return this.known
    const { clusterId = '', id = 0 } = this.options.status() ?? {}
    if (id > 0 && clusterId !== '') this.known = { clusterId, id }
    return this.known
  }

  get clusterId(): Uint8Array {
    return fromHex(this.member?.clusterId ?? '') ?? new Uint8Array(0)
  }

  /** The id under which this member signs batches; 0 until its state has the flag for that. */
  get maker(): number {
    this.signsBatches ||= this.options.status()?.active.includes(`flag ${signedBatchesFlag}`) === true
    return this.signsBatches ? (this.member?.id ?? 0) : 0
  }

  isOwn({ signer }: Vote): boolean {
    return signer === this.member?.id
  }

  folding(honest: Folding): Folding {
    return this.behaviour.folding?.(honest) ?? honest
  }

  /** A vote as this member would have signed it. */
  signed(vote: Vote): Vote {
    const { clusterId = '', id = 0 } = this.member ?? {}
    const text = voteText(fromHex(clusterId) ?? new Uint8Array(0), vote)
    return { ...vote, signer: id, signature: this.pair?.sign(text) ?? vote.signature }
  }

  /** Signs a text about this member's cluster. */
  signatureOf(text: (clusterId: Uint8Array) => Uint8Array): Uint8Array {
    const none = new Uint8Array(0)
    return this.pair?.sign(text(fromHex(this.member?.clusterId ?? '') ?? none)) ?? none
  }

  /** This member's proposal with another block. */
  proposed(proposal: Proposal, block: Block, proof = proposal.proof): Proposal {
    const hash = hashOf(block)
    return { block, proof, vote: this.signed({ ...proposal.vote, hash }) }
  }

  send(to: string, ...messages: readonly Message[]): void {
    this.options.lied()
    this.links.get(to)?.send(this.frameOf(messages))
  }

  sendBatch(to: string, batch: Uint8Array): void {
    this.options.lied()
    this.links.get(to)?.send(concatBytes([Uint8Array.of(this.version, frameKinds.bft, payloadKinds.batch), batch]))
  }

  impersonate(plan: ImpostorPlan): void {
    this.options.lied()
    this.adversary.impersonate(plan)
  }

  /** Sends a frame that does not belong to consensus. */
  sendFrame(to: string, kind: number, payload: Uint8Array): void {
    this.links.get(to)?.send(concatBytes([Uint8Array.of(this.version, kind), payload]))
  }

  /** Asks a peer for batches. */
  request(to: string, ids: readonly string[]): void {
    const writer = new ByteWriter(1024)
    for (const byte of [this.version, frameKinds.bft, payloadKinds.wanted]) writer.u8(byte)
    writer.uint(ids.length)
    for (const id of ids) writer.raw(fromLatin1(id))
    this.links.get(to)?.send(writer.take())
  }

  private frameOf(messages: readonly Message[]): Uint8Array {
    const writer = new ByteWriter(1024)
    for (const byte of [this.version, frameKinds.bft, payloadKinds.messages]) writer.u8(byte)
    for (const message of messages) writeMessage(writer, message)
    return writer.take()
  }

  onSend(link: Link, [header, ...parts]: readonly Uint8Array[]): readonly Uint8Array[] | undefined {
    if (header === undefined || parts.length === 0) return undefined
    const payload = concatBytes(parts)
    const instead = this.behaviour.rewriteFrame?.(link, header, payload)
    if (instead !== undefined) this.options.lied()
    if (instead !== undefined || header[1] !== frameKinds.bft) return instead
    this.version = header[0] ?? 0
    const to = hostOf(link)
    this.links.set(to, link)
    const { behaviour } = this
    if (payload[0] !== payloadKinds.messages) {
      const isTold = (payload[0] === payloadKinds.batch ? behaviour.sendsBatchTo : behaviour.sendsOtherTo)?.(to) ?? true
      if (!isTold) this.options.lied()
      return isTold ? undefined : []
    }
    if (behaviour.rewriteMessage === undefined && behaviour.sendsBatchTo === undefined) return undefined
    const honest = messagesIn(payload)
    const told = honest.map((message) => {
      if (message.type === 'batch') return behaviour.sendsBatchTo?.(to) === false ? [] : [message]
      return behaviour.rewriteMessage?.(message, to) ?? [message]
    })
    if (told.every((instead, at) => instead.length === 1 && instead[0] === honest[at])) return undefined
    this.options.lied()
    const messages = told.flat()
    return messages.length === 0 ? [] : [this.frameOf(messages)]
  }

  onReceive(frame: Uint8Array): void {
    if (frame[0] === handshakeFormat && this.behaviour.onHello !== undefined) {
      const read = decodeHandshake(frame, { protocolMin: protocolVersions.min, protocolMax: protocolVersions.max })
      if (read.kind === 'hello' && read.hello.role === 'peer') this.behaviour.onHello(read.hello)
    }
    if (frame[1] !== frameKinds.bft) return
    const payload = frame.subarray(2)
    if (payload[0] === payloadKinds.batch) this.behaviour.onBatch?.(payload.slice(1))
    if (payload[0] !== payloadKinds.messages) return
    for (const message of messagesIn(payload)) {
      if (message.type === 'batch') this.behaviour.onBatch?.(message.bytes.slice())
      else this.behaviour.onMessage?.(message)
    }
  }
}

export function idOf(batch: Uint8Array): string {
  return latin1(nodeCrypto.sha256(batch))
}

export function hashOf(block: Block): string {
  return idOf(encodeBlock(block))
}

/** A batch of this member. It is signed once the cluster expects that, in the name of `maker`. */
export function batchOf(
  entry: Uint8Array,
  view: number,
  byzantine: ByzantineMember,
  maker = byzantine.maker,
): Uint8Array {
  const writer = new ByteWriter(16 + entry.length)
  writer.u64(view + viewsAhead)
  writer.u64(byzantine.random.u32())
  const text = (clusterId: Uint8Array): Uint8Array => batchText(nodeCrypto, clusterId, writer.view(), maker, entry)
  writer.raw(maker === 0 ? entry : signedEntry(entry, maker, byzantine.signatureOf(text)))
  return writer.take()
}

export function hostOf({ remote }: Link): string {
  return remote.slice(0, remote.indexOf(':'))
}

export function messagesIn(payload: Uint8Array): readonly Message[] {
  const reader = new ByteReader(payload.subarray(1))
  const messages: Message[] = []
  while (reader.remaining > 0) messages.push(readMessage(reader))
  return messages
}
