/**
 * The code that runs inside the member that lies. `liar.ts` bundles it, hooks it into that member's build, and steers it
 * by queries of a program `liar`.
 */
import { ByteWriter, NitroError, emptyBytes, hex, latin1, text, utf8 } from '../../../base/index.ts'
import * as codec from '../../../execution/codec.ts'
import { encodeSyncEntry } from '../../../execution/format/sync-entry.ts'
import { decodeReceiptedAnswer, writeReceiptedAnswer } from '../../../src/proofs/index.ts'
import { nodeSignatures } from '../../../src/disk/adapters/node-signatures.ts'
import type { CommandOwner, WatchUpdateWriter, WireWatchRequest } from '../../../src/wire/index.ts'

/** What the member can do with a frame of its own client. */
export type Lie =
  | 'withholds the frame'
  | 'withholds the receipt'
  | 'runs the frame and denies it'
  | 'alters the commands and signs them itself'
  | 'alters the commands under their signature'
  | 'alters the answers'
  | 'replays a receipt'

export interface Behaviour {
  /** Each connection is served honestly for `honestFrames`, and then told one lie. The lies take turns for each user. */
  readonly lies?: readonly Lie[]
  readonly honestFrames?: number
  /** Submits frames again, also those of other members' clients. */
  readonly replays?: boolean
  /** Drops frames and keep-alives. */
  readonly isSilent?: boolean
  /** Tells each waiter that it has got its lock. */
  readonly grantsLocks?: boolean
}

/** What the member has done since it was given its behaviour. */
export interface Deeds {
  /** By user. */
  readonly lies: Record<string, Lie[]>
  /** Frames that it has submitted again, and that the cluster has applied. */
  replayed: number
  dropped: number
  grants: number
}

/** Queues a command for the member's next batch, without any check. */
type Propose = (command: Uint8Array, owner: CommandOwner, tag: number) => void

interface Request {
  readonly frame: Uint8Array
  readonly owner: CommandOwner
  readonly tag: number
  readonly propose: Propose
  /** The last true answer on this connection. */
  readonly earlier: Uint8Array
}

const ownKey = nodeSignatures.pair(utf8('liar'))
const nobody: CommandOwner = { completed() {}, failed() {} }
const connections = new WeakMap<CommandOwner, { frames: number; earlier: Uint8Array }>()
const seen = new Set<string>()
const kept: Uint8Array[] = []
let clusterId: Uint8Array = emptyBytes
let behaviour: Behaviour = {}
let deeds = noDeeds()

function noDeeds(): Deeds {
  return { lies: {}, replayed: 0, dropped: 0, grants: 0 }
}

/** Answers a query of the program `liar`. */
export function obey(method: string, args: Uint8Array, owner: CommandOwner, tag: number, propose: Propose): void {
  if (method === 'propose') return propose(args.slice(), owner, tag)
  if (method === 'clusterId') clusterId = args.slice()
  if (method === 'behave') [behaviour, deeds] = [JSON.parse(text(args)) as Behaviour, noDeeds()]
  owner.completed(tag, codec.okResult(utf8(JSON.stringify(deeds))))
}

/** Sees each command that is submitted here. Returns false if the member is to treat it as an honest one would. */
export function takes(command: Uint8Array, owner: CommandOwner, tag: number, propose: Propose): boolean {
  const { honestFrames = 0, isSilent = false, lies = [] } = behaviour
  const isFrame = codec.isFrameCommand(command)
  if (isSilent && (isFrame || codec.decodeCommand(command).method === 'keepAlive')) {
    deeds.dropped++
    return true
  }
  if (!isFrame || lies.length === 0) return false
  const frame = command.slice()
  const connection = connections.get(owner) ?? { frames: 0, earlier: emptyBytes }
  connections.set(owner, connection)
  sees(frame, propose)
  // Only a frame with puts shows whether a lie has had an effect.
  if (!hasPuts(frame) || connection.frames++ !== honestFrames) {
    propose(
      frame,
      changing(owner, (result) => (connection.earlier = result)),
      tag,
    )
    return true
  }
  const told = (deeds.lies[codec.decodeFrameCommand(frame).user] ??= [])
  const lie = lies[told.length % lies.length] as Lie
  told.push(lie)
  telling[lie]({ frame, owner, tag, propose, earlier: connection.earlier })
  return true
}

/** Sees each command that this member checks, which includes those in the batches of others. */
export function sees(command: Uint8Array, propose: Propose): void {
  if (behaviour.replays !== true || !codec.isFrameCommand(command)) return
  const signature = hex(command.subarray(-16))
  if (seen.has(signature)) return
  seen.add(signature)
  kept.push(command.slice())
  const counting = { ...nobody, completed: () => void deeds.replayed++ }
  // A recent frame meets its answers in the session, and an old one a session that has moved on or has ended.
  const back = kept.length % 2 === 0 ? 1 : Math.floor(Math.random() * kept.length)
  propose(kept.at(-1 - back) as Uint8Array, counting, 0)
}

const telling: Readonly<Record<Lie, (request: Request) => void>> = {
  'withholds the frame': () => {},
  'withholds the receipt': ({ frame, propose }) => propose(frame, nobody, 0),
  'runs the frame and denies it': ({ frame, owner, tag, propose }) => {
    const denial = new NitroError('ProposalDropped', 'it was not executed', { executed: 'no' })
    propose(frame, { ...nobody, completed: () => owner.failed(tag, denial) }, 0)
  },
  'alters the commands and signs them itself': ({ frame, owner, tag, propose }) => {
    const body = codec.encodeFrameBody({ ...altered(frame), publicKey: ownKey.publicKey })
    propose(codec.encodeFrameCommand(body, ownKey.sign(codec.frameTextToSign(clusterId, body))), owner, tag)
  },
  'alters the commands under their signature': ({ frame, owner, tag, propose }) => {
    const content = altered(frame)
    propose(codec.encodeFrameCommand(codec.encodeFrameBody(content), content.signature), owner, tag)
  },
  'alters the answers': ({ frame, owner, tag, propose }) => propose(frame, changing(owner, falsified), tag),
  'replays a receipt': ({ owner, tag, earlier }) => owner.completed(tag, earlier),
}

function changing(owner: CommandOwner, change: (result: Uint8Array) => Uint8Array): CommandOwner {
  return {
    completed: (tag, result) => owner.completed(tag, change(result)),
    failed: (tag, error) => owner.failed(tag, error),
  }
}

const isPut = (command: Uint8Array): boolean => codec.decodeCommand(command).method === 'put'

const hasPuts = (frame: Uint8Array): boolean => codec.decodeFrameCommand(frame).commands.some(isPut)

const withLastBit = (bytes: Uint8Array): Uint8Array => bytes.with(bytes.length - 1, (bytes.at(-1) ?? 0) ^ 1)

/** The last byte of a put belongs to its value. */
function altered(frame: Uint8Array): codec.SignedFrame {
  const content = codec.decodeFrameCommand(frame)
  return { ...content, commands: content.commands.map((command) => (isPut(command) ? withLastBit(command) : command)) }
}

/** Keeps the signatures of the receipt, and changes each result. */
function falsified(result: Uint8Array): Uint8Array {
  const answer = decodeReceiptedAnswer(result.subarray(1))
  const outcomes = answer.outcomes.map((outcome) => ({ ...outcome, result: withLastBit(outcome.result) }))
  const writer = new ByteWriter()
  writeReceiptedAnswer(writer, { ...answer, outcomes })
  return codec.okResult(writer.take())
}

/** Sees each new watch. If it is that of a waiter, writes the event of a grant, and returns true. */
export function grants(id: number, { range, fromRevision }: WireWatchRequest, updates: WatchUpdateWriter): boolean {
  const key = behaviour.grantsLocks === true ? codec.decodeSyncKey(range.start) : undefined
  if (key === undefined) return false
  const value = encodeSyncEntry({
    acquireId: new Uint8Array(codec.acquireIdBytes),
    mode: 'exclusive',
    capacity: 1,
    token: fromRevision,
    sinceMs: 0,
    maxHoldMs: 0,
    deadline: 0,
    label: emptyBytes,
    value: emptyBytes,
  })
  const event = {
    revision: fromRevision,
    position: 0,
    kind: 'put',
    key: latin1(range.start),
    lastOfRevision: true,
    createRevision: key.sequence,
    version: 2,
    lease: 0,
    value: () => value,
    previous: () => undefined,
  } as const
  const writer = new ByteWriter()
  codec.writeEvent(writer, event, true, false)
  updates.opened(id, fromRevision - 1)
  updates.events([id], false, fromRevision, writer.take())
  deeds.grants++
  return true
}
