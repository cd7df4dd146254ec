/** Tests that each simulated Byzantine behaviour really sends something other than an honest member would. */
import { describe, expect, test } from 'vitest'
import { ByteReader, ByteWriter, latin1 } from '../../base/index.ts'
import { encodeBlock, votesConflict, voteText, writeMessage } from '../../consensus/simplex/index.ts'
import type { Block, Message, Proposal, Vote, VoteKind } from '../../consensus/simplex/index.ts'
import {
  EntryBuilder,
  decodeCommand,
  entryHeaderBytes,
  maxEntryCommands,
  readEntryHeader,
} from '../../execution/index.ts'
import { clientHello, encodeHello } from '../../net/index.ts'
import type { Link } from '../../net/index.ts'
import { simulatedKeys } from '../../src/testing/ports/keys.ts'
import { ByzantineMember, messagesIn, payloadKinds } from '../simulator/byzantine/byzantine-member.ts'
import { encodeCosignFrame } from '../../src/replica/cosigning/frames.ts'
import { decodeFrame, encodeFrame } from '../../src/replica/divergence/frames.ts'
import { byzantineBehaviours } from '../simulator/byzantine/behaviours.ts'
import { SeededRandom } from '../../src/testing/runtime/random.ts'
import type { BehaviourName } from '../simulator/coverage-table/rows.ts'
import { behaviourNames } from '../simulator/coverage-table/rows.ts'
import { nodeCrypto } from '../../src/disk/index.ts'
import { frameKinds } from '../../src/wire/index.ts'

const clusterId = new Uint8Array(32).fill(7)
const peers = ['n2', 'n3', 'n4']
const header = Uint8Array.of(2, frameKinds.bft)
const genesis = latin1(clusterId)

const idOf = (block: Block): string => latin1(nodeCrypto.sha256(encodeBlock(block)))

function blockOf(view: number, parent?: Block): Block {
  const place = {
    epoch: 0,
    view,
    parentView: parent?.view ?? 0,
    parentHash: parent === undefined ? genesis : idOf(parent),
  }
  const batches = [latin1(nodeCrypto.sha256(Uint8Array.of(view)))]
  return { ...place, index: 2 * view, logTime: 1_000, wallTime: 1_000, batches, change: undefined }
}

/** A Byzantine member with the id 1 and links to three peers. */
class Scene {
  lies = 0
  readonly postponed: (() => void)[] = []
  readonly adversary = {
    members: new Map(),
    isActive: true,
    nowMs: 0,
    draws: { has: () => false, ceremony: { cluster: clusterId, keys: 1, rounds: 1, schedule: { members: [2] } } },
    honestAfter: () => peers,
    favourLiars: () => undefined,
    after: (_delayMs: number, run: () => void) => this.postponed.push(run),
  }
  /** The sent messages, by receiver. */
  readonly told = new Map<string, Message[]>(peers.map((name) => [name, []]))
  readonly active: string[] = []
  readonly given = new Map<string, Uint8Array[]>(peers.map((name) => [name, []]))
  readonly liar: ByzantineMember
  private readonly links: readonly Link[]

  constructor(name: BehaviourName) {
    const status = (): never =>
      ({ clusterId: Buffer.from(clusterId).toString('hex'), id: 1, active: this.active }) as never
    this.liar = new ByzantineMember(
      { adversary: this.adversary as never, random: new SeededRandom(name), status, lied: () => this.lies++ },
      byzantineBehaviours[name],
    )
    this.liar.keys.pair(new Uint8Array(32).fill(1))
    this.links = peers.map(
      (peer) => ({ remote: `${peer}:1`, send: (frame: Uint8Array) => this.left(peer, frame) }) as Link,
    )
    this.say({ type: 'vote', vote: this.vote('notarize', 1) })
    for (const told of this.told.values()) told.length = 0
    this.lies = 0
  }

  private left(peer: string, frame: Uint8Array): boolean {
    const payload = frame.subarray(2)
    if (frame[1] !== frameKinds.bft) this.given.get(peer)?.push(payload)
    else if (payload[0] === payloadKinds.messages) this.told.get(peer)?.push(...messagesIn(payload))
    else this.given.get(peer)?.push(payload.slice(1))
    return true
  }

  vote(kind: VoteKind, view: number, hash = kind === 'nullify' ? '' : idOf(blockOf(view)), signer = 1): Vote {
    const vote = { kind, epoch: 0, view, hash, clock: 1_000, wall: 1_000, signer }
    return signer === 1 ? this.liar.signed(vote as Vote) : { ...vote, signature: new Uint8Array(64) }
  }

  proposal(block: Block, signer = 1): Proposal {
    return { block, proof: [], vote: this.vote('notarize', block.view, idOf(block), signer) }
  }

  /** Broadcasts an honest message through the interceptor. */
  say(message: Message): void {
    const writer = new ByteWriter()
    writer.u8(payloadKinds.messages)
    writeMessage(writer, message)
    this.send(writer.take())
  }

  send(payload: Uint8Array, head = header): void {
    for (const link of this.links) {
      const instead = this.liar.onSend(link, [head, payload]) ?? [Uint8Array.of(...head, ...payload)]
      for (const frame of instead) link.send(frame)
    }
  }

  hear(message: Message): void {
    const writer = new ByteWriter()
    for (const byte of [...header, payloadKinds.messages]) writer.u8(byte)
    writeMessage(writer, message)
    this.liar.onReceive(writer.take())
  }

  get(batch: Uint8Array): void {
    this.liar.onReceive(Uint8Array.of(...header, payloadKinds.batch, ...batch))
  }

  get all(): readonly Message[] {
    return [...this.told.values()].flat()
  }

  get votes(): readonly Vote[] {
    return this.all.flatMap((one) =>
      one.type === 'vote' ? [one.vote] : one.type === 'proposal' ? [one.proposal.vote] : [],
    )
  }

  get blocks(): readonly Block[] {
    return this.all.flatMap((one) => (one.type === 'proposal' ? [one.proposal.block] : []))
  }
}

const batch = Uint8Array.of(...new Uint8Array(16).fill(9), ...new EntryBuilder().finish(0, 0))
const publicKeys = simulatedKeys.pair(new Uint8Array(32).fill(1)).publicKeys
const isSigned = (vote: Vote): boolean => simulatedKeys.verify(publicKeys, voteText(clusterId, vote), vote.signature)

/** Proposes in some views, and votes for that. */
function lead(scene: Scene): void {
  let parent: Block | undefined
  for (let view = 5; view < 25; view += 4) {
    const block = blockOf(view, parent)
    scene.say({ type: 'proposal', proposal: scene.proposal(block) })
    parent = block
  }
}

const scenes: Readonly<Record<BehaviourName, (scene: Scene) => void>> = {
  silent(scene) {
    scene.say({ type: 'vote', vote: scene.vote('notarize', 5) })
    scene.send(Uint8Array.of(payloadKinds.batch, ...batch))
    expect([...scene.all, ...[...scene.given.values()].flat()]).toEqual([])
  },
  withholder(scene) {
    lead(scene)
    expect(scene.blocks.length).toBeGreaterThan(0)
    expect(scene.blocks.length).toBeLessThan(15)
    const certificate = { kind: 'notarize', epoch: 0, view: 5, hash: idOf(blockOf(5)), votes: [] } as const
    scene.say({ type: 'certificate', certificate })
    expect(scene.all.some(({ type }) => type === 'certificate')).toBe(false)
  },
  twins(scene) {
    lead(scene)
    const first = scene.blocks.filter(({ view }) => view === 5)
    expect(new Set(scene.blocks.map(idOf)).size).toBeGreaterThan(5)
    expect(first).toHaveLength(3)
    expect(scene.votes.every(isSigned)).toBe(true)
  },
  forker(scene) {
    const [old, next] = [blockOf(2), blockOf(3, blockOf(2))]
    for (const block of [old, next]) scene.hear({ type: 'proposal', proposal: scene.proposal(block, 2) })
    const certificate = { kind: 'notarize', epoch: 0, view: 2, hash: idOf(old), votes: [] } as const
    scene.hear({ type: 'certificate', certificate })
    for (let view = 5; view < 25; view += 4)
      scene.say({ type: 'proposal', proposal: scene.proposal(blockOf(view, next)) })
    expect(scene.blocks.some(({ parentHash }) => parentHash === idOf(old))).toBe(true)
  },
  signer(scene) {
    for (let view = 5; view < 25; view++) scene.hear({ type: 'vote', vote: scene.vote('notarize', view, undefined, 2) })
    const { votes } = scene
    expect(votes.some((one) => votes.some((other) => votesConflict(one, other)))).toBe(true)
    expect(votes.every(isSigned)).toBe(true)
  },
  replayer(scene) {
    const heard = Array.from({ length: 2_100 }, (_, view) => scene.vote('nullify', view, undefined, 2))
    for (const vote of heard) scene.hear({ type: 'vote', vote })
    expect(scene.votes.length).toBeGreaterThan(10)
    expect(scene.votes.every(({ signer }) => signer === 2)).toBe(true)
  },
  repeater(scene) {
    for (let times = 0; times < 20; times++) scene.get(batch)
    const again = [...scene.given.values()].flat()
    expect(again.length).toBeGreaterThan(0)
    // The same commands under another id.
    for (const bytes of again) expect(bytes.subarray(16)).toEqual(batch.subarray(16))
    expect(again.some((bytes) => bytes.subarray(0, 16).join() === batch.subarray(0, 16).join())).toBe(false)
  },
  'wrong clock'(scene) {
    for (let view = 5; view < 10; view++) scene.say({ type: 'vote', vote: scene.vote('nullify', view) })
    lead(scene)
    expect(new Set(scene.votes.map(({ clock }) => clock)).size).toBeGreaterThan(3)
    expect(scene.votes.every(isSigned)).toBe(true)
    expect(scene.blocks.some(({ logTime }) => logTime > 1_000)).toBe(true)
  },
  hoarder(scene) {
    scene.send(Uint8Array.of(payloadKinds.batch, ...batch))
    expect([...scene.given.values()].flat()).toEqual([])
    lead(scene)
    const named = new Set(scene.blocks.flatMap(({ batches }) => batches))
    const idsOf = (given: readonly Uint8Array[]): string[] => given.map((bytes) => latin1(nodeCrypto.sha256(bytes)))
    const lacks = [...scene.given.values()].map((given) => [...named].filter((id) => !idsOf(given).includes(id)).length)
    expect(Math.min(...lacks)).toBeGreaterThan(0)
  },
  flooder(scene) {
    for (let times = 0; times < 50; times++) scene.hear({ type: 'vote', vote: scene.vote('notarize', 5, undefined, 2) })
    expect(Math.max(...scene.votes.map(({ view }) => view))).toBeGreaterThan(10)
    expect([...scene.given.values()].flat().length).toBeGreaterThan(10)
    expect(scene.all.some(({ type }) => type === 'want')).toBe(true)
  },
  usurper(scene) {
    scene.say({ type: 'proposal', proposal: scene.proposal(blockOf(5)) })
    const hash = idOf(scene.blocks[0] as Block)
    for (const signer of [2, 3]) scene.hear({ type: 'vote', vote: scene.vote('notarize', 5, hash, signer) })
    expect(scene.blocks.at(-1)).toMatchObject({ view: 6, parentHash: hash, heir: 1, batches: [] })
    expect(scene.votes.every(isSigned)).toBe(true)
  },
  forger(scene) {
    scene.adversary.isActive = false
    const genuine = { kind: 'nullify', epoch: 0, view: 4, hash: '', votes: [scene.vote('nullify', 4)] } as const
    scene.say({ type: 'proposal', proposal: { ...scene.proposal(blockOf(5)), proof: [genuine] } })
    expect(scene.all[0]).toMatchObject({ proposal: { proof: [{ view: 4, votes: [] }, genuine] } })
  },
  'time shifter'(scene) {
    scene.say({ type: 'vote', vote: scene.vote('notarize', 4) })
    expect(scene.votes.map(({ clock }) => clock)).toEqual([2 ** 50, 0, 0])
    scene.say({ type: 'proposal', proposal: scene.proposal(blockOf(5)) })
    expect(scene.blocks).toHaveLength(2)
    for (const run of scene.postponed) run()
    expect(scene.blocks).toHaveLength(3)
    expect(scene.votes.every(isSigned)).toBe(true)
  },
  overloader(scene) {
    scene.hear({ type: 'vote', vote: scene.vote('notarize', 5, undefined, 2) })
    const given = scene.given.get('n2') ?? []
    expect(given.length).toBeGreaterThan(64)
    expect(readEntryHeader(given[1].subarray(16)).count).toBeGreaterThan(maxEntryCommands)
  },
  'draw forger'(scene) {
    scene.hear({ type: 'vote', vote: scene.vote('notarize', 5, undefined, 2) })
    const [given] = scene.given.get('n2') ?? []
    expect(decodeCommand(given.subarray(16 + entryHeaderBytes + 4)).program).toMatch(/draws/)
  },
  spender(scene) {
    scene.active.push('flag 12')
    scene.hear({ type: 'vote', vote: scene.vote('notarize', 5, undefined, 2) })
    expect(readEntryHeader(scene.given.get('n2')[0].subarray(16))).toMatchObject({ count: maxEntryCommands, maker: 1 })
  },
  'false maker'(scene) {
    scene.active.push('flag 12')
    for (let view = 5; view < 30; view++) {
      scene.adversary.nowMs += 500
      scene.hear({ type: 'vote', vote: scene.vote('notarize', view, undefined, 2) })
    }
    const makers = scene.given.get('n2').map((given) => readEntryHeader(given.subarray(16)).maker)
    expect(new Set(makers)).toEqual(new Set([1, 2, 1_000, undefined]))
  },
  activator(scene) {
    scene.hear({ type: 'vote', vote: scene.vote('notarize', 5, undefined, 2) })
    const [given] = scene.given.get('n2') ?? []
    expect(decodeCommand(given.subarray(16 + entryHeaderBytes + 4))).toMatchObject({
      program: 'system',
      method: 'activate',
    })
  },
  impostor(scene) {
    const plans = []
    scene.adversary.impersonate = (plan) => plans.push(plan)
    for (const name of ['n2', 'n3'])
      scene.liar.onReceive(encodeHello({ ...clientHello(name, new Uint8Array(8)), role: 'peer' }))
    scene.hear({ type: 'vote', vote: scene.vote('notarize', 1) })
    expect(plans.flatMap(({ to, victim }) => [to, victim.name]).toSorted((a, b) => a.localeCompare(b))).toEqual([
      'n2',
      'n3',
    ])
  },
  'false hashes'(scene) {
    const samples = [{ index: 5, hash: 'h'.repeat(16) }]
    scene.send(encodeFrame({ type: 'report', samples }), Uint8Array.of(1, frameKinds.divergence))
    const told = decodeFrame(scene.given.get('n2')[0])
    expect(told).toMatchObject({ samples: [{ index: 5 }], choice: { member: 'n2' } })
    expect(told.samples).not.toEqual(samples)
  },
  'false documents'(scene) {
    scene.send(Uint8Array.of(payloadKinds.state, 1, 100, 0, 0, 0, 0, 0, 0, 0))
    expect(new ByteReader(scene.given.get('n2')[0], 1).u64()).toBeLessThan(100)
  },
  'false folds'(scene) {
    Object.assign(scene.adversary, { memberCount: 4 })
    const command = { method: 'fold', membersVersion: 4, stateVersion: 1, args: Uint8Array.of(1) } as const
    for (let id = 0; id < 5; id++)
      scene.send(encodeCosignFrame({ id, appliedIndex: 1, command }), Uint8Array.of(1, frameKinds.cosign))
    for (const run of scene.postponed) run()
    expect(
      decodeCommand(
        scene.given
          .get('n2')
          .at(-1)
          .subarray(16 + entryHeaderBytes + 4),
      ).method,
    ).toBe('cosigned')
  },
  'false snapshots'(scene) {
    const honest = new ByteWriter()
    for (const byte of [payloadKinds.state, 1]) honest.u8(byte)
    honest.u64(1_000)
    scene.send(honest.take())
    const [told] = scene.given.get('n2') ?? []
    // The member that reports the smallest state is asked first.
    expect(new ByteReader(told as Uint8Array, 1).u64()).toBe(750)
  },
}

describe('a member lies that is', () => {
  test.each(behaviourNames)('%s', (name) => {
    const scene = new Scene(name)
    scenes[name](scene)
    expect(scene.lies).toBeGreaterThan(0)
  })
})
