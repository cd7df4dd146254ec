/**
 * Equivocation evidence in Simplex: which votes are retained, that conflicting votes are detected, and that an honest
 * member never casts them.
 */
import { createHash } from 'node:crypto'
import { describe, expect, test } from 'vitest'
import { latin1, utf8 } from '../../../base/index.ts'
import { encodeBlock } from '../../../consensus/simplex/codec.ts'
import { votesConflict } from '../../../consensus/simplex/evidence.ts'
import { Simplex } from '../../../consensus/simplex/simplex.ts'
import type { Block, Message, Note, Vote, VoteKind } from '../../../consensus/simplex/types.ts'
import { delayMs } from './world.ts'

const sha256 = (bytes: Uint8Array): string => latin1(createHash('sha256').update(bytes).digest())
const members = [1, 2, 3, 4]
const base = {
  epoch: 0,
  view: 1,
  hash: sha256(utf8('cluster')),
  nextIndex: 2,
  logTime: 0,
  wallTime: 0,
  certificate: undefined,
}

/** Creates a member with these batches to order. It treats all signatures as valid. */
function memberOf(self: number, batches: readonly string[], notes: readonly Note[] = []) {
  const suspected: (readonly [Vote, Vote])[] = []
  const verified: Vote[] = []
  const signature = new Uint8Array(64)
  const core = new Simplex(
    {
      self,
      members,
      base,
      delayMs,
      ports: {
        hashOf: (block: Block) => sha256(encodeBlock(block)),
        sign: () => signature,
        verify: (vote) => verified.push(vote) > 0,
        suspect: (one, other) => suspected.push([one, other]),
        times: () => ({ clock: 0, wall: 0 }),
        middle: () => undefined,
      },
      content: {
        isWaiting: true,
        change: undefined,
        next: () => batches,
        judge: () => 'yes',
        lacks: () => false,
        ordered: () => undefined,
      },
    },
    notes,
    0,
  )
  return { core, suspected, verified }
}

const blockA = sha256(utf8('a'))
const blockB = sha256(utf8('b'))
const voteOf = (signer: number, kind: VoteKind, hash = blockA, view = 2): Vote => {
  return {
    kind,
    epoch: 0,
    view,
    hash: kind === 'nullify' ? '' : hash,
    clock: 0,
    wall: 0,
    signer,
    signature: new Uint8Array(64),
  }
}

describe('two votes of one member in one view', () => {
  test.each([
    ['notarize', blockA, 'notarize', blockB, true],
    ['finalize', blockA, 'finalize', blockB, true],
    ['finalize', blockA, 'nullify', '', true],
    ['notarize', blockA, 'nullify', '', false],
    ['notarize', blockA, 'finalize', blockB, false],
    ['notarize', blockA, 'notarize', blockA, false],
    ['nullify', '', 'nullify', '', false],
  ] as const)('%s %s and %s %s', (kind, hash, otherKind, otherHash, isLie) => {
    const [one, other] = [voteOf(1, kind, hash), voteOf(1, otherKind, otherHash)]
    expect(votesConflict(one, { ...other, epoch: 1 }), 'in another epoch').toBe(false)
    expect([votesConflict(one, other), votesConflict(other, one)]).toEqual([isLie, isLie])
    expect(votesConflict(one, { ...other, signer: 2 })).toBe(false)
    expect(votesConflict(one, { ...other, view: 3 })).toBe(false)
  })
})

test('votes are kept for two views ahead, one of each member and kind', () => {
  const { core, verified } = memberOf(1, [])
  const hear = (view: number, signers: readonly number[]): void => {
    for (const signer of signers) {
      core.step(signer, { type: 'vote', vote: voteOf(signer, 'nullify', '', view) }, 0)
    }
  }
  hear(5, [2, 3, 4])
  expect([core.view, verified]).toEqual([2, []])
  hear(4, [2, 2, 3, 3, 3])
  expect(core.view).toBe(2)
  hear(4, [4])
  expect(core.view).toBe(5)
})

describe('votes that come after a quorum', () => {
  const behindQuorum = () => {
    const member = memberOf(1, [])
    for (const signer of [2, 3, 4]) member.core.step(signer, { type: 'vote', vote: voteOf(signer, 'nullify') }, 0)
    member.verified.length = 0
    return member
  }

  test('are not verified while they agree', () => {
    const { core, suspected, verified } = behindQuorum()
    for (let time = 0; time < 2; time++) core.step(2, { type: 'vote', vote: voteOf(2, 'nullify') }, 0)
    expect([suspected, verified]).toEqual([[], []])
  })

  test('are suspected if they contradict what was counted', () => {
    const { core, suspected } = behindQuorum()
    core.step(2, { type: 'vote', vote: voteOf(2, 'finalize') }, 0)
    expect(suspected.map((votes) => votes.map(({ kind }) => kind))).toEqual([['nullify', 'finalize']])
  })

  test('are suspected if they contradict each other, also when their view is final', () => {
    const member = memberOf(1, [])
    const { core, suspected, verified } = member
    for (const signer of [2, 3, 1]) core.step(signer, { type: 'vote', vote: voteOf(signer, 'finalize') }, 0)
    expect(core.finalView).toBe(2)
    verified.length = 0
    core.step(4, { type: 'vote', vote: voteOf(4, 'notarize') }, 0)
    core.step(4, { type: 'vote', vote: voteOf(4, 'notarize', blockB) }, 0)
    expect(suspected).toHaveLength(1)
    expect(verified).toEqual([])
  })

  test('say nothing about a member when another one tells them', () => {
    const { core, suspected } = behindQuorum()
    core.step(3, { type: 'vote', vote: voteOf(2, 'notarize') }, 0)
    core.step(
      3,
      { type: 'certificate', certificate: { kind: 'notarize', epoch: 0, view: 2, hash: blockB, votes: [] } },
      0,
    )
    expect(suspected).toEqual([])
  })
})

test('a leader does not contradict itself when only the first part of its notes reached the disk', () => {
  const told: Vote[] = []
  const hear = (message: Message): void => {
    if (message.type === 'vote') told.push(message.vote)
    if (message.type === 'proposal') told.push(message.proposal.vote)
  }
  const disk: Note[] = []
  // Member 4 leads view 3. It dies while it writes its proposal, has no commands when it is back, and starts once more.
  const opened = {
    kind: 'nullify',
    epoch: 0,
    view: 2,
    hash: '',
    votes: [1, 2, 3].map((id) => voteOf(id, 'nullify')),
  } as const
  for (const [life, written] of [2, Infinity, Infinity].entries()) {
    const { core } = memberOf(4, life === 0 ? [blockA] : [], disk)
    core.step(1, { type: 'certificate', certificate: opened }, 0)
    for (let nowMs = 0; nowMs < 20 * delayMs; nowMs += 10) {
      core.tick(nowMs)
      const effects = core.take()
      disk.push(...effects.notes.slice(0, written))
      for (const { message } of effects.messages) hear(message)
      if (effects.notes.length > written) break
      for (const { message } of effects.held) hear(message)
      core.saved(effects, nowMs)
    }
  }
  expect(told.some(({ kind }) => kind === 'notarize')).toBe(true)
  expect(told.filter((one) => told.some((other) => votesConflict(one, other)))).toEqual([])
})
