/** What one member does with messages that come in an awkward order. */
import { describe, expect, test } from 'vitest'
import { Simplex } from '../../../consensus/simplex/index.ts'
import type { Block, Certificate, Message, VoteKind } from '../../../consensus/simplex/index.ts'

/** The hash of a block is its view. */
const blockOf = (view: number, change?: Uint8Array): Block => {
  const place = { epoch: 0, view, parentView: view - 1, parentHash: `${view - 1}`, index: view }
  return { ...place, logTime: 0, wallTime: 0, batches: [], change }
}

function voteOf(kind: VoteKind, view: number, signer: number) {
  return { kind, epoch: 0, view, hash: `${view}`, clock: 0, wall: 0, signer, signature: new Uint8Array(64) }
}

function certificateOf(kind: VoteKind, view: number): Certificate {
  return { kind, epoch: 0, view, hash: `${view}`, votes: [2, 3, 4].map((signer) => voteOf(kind, view, signer)) }
}

const leaderOf = (view: number): number => 1 + (view % 4)

function proposalOf(view: number, proof = [certificateOf('notarize', view - 1)]): Message {
  return { type: 'proposal', proposal: { block: blockOf(view), proof, vote: voteOf('notarize', view, leaderOf(view)) } }
}

/** Member 1, which has the block of view 1. */
function member() {
  const base = { epoch: 0, view: 1, hash: '1', nextIndex: 2, logTime: 0, wallTime: 0, certificate: undefined }
  const ports = {
    hashOf: ({ view }: Block) => `${view}`,
    verify: () => true,
    sign: () => new Uint8Array(64),
    times: () => ({ clock: 0, wall: 0 }),
    middle: () => undefined,
  }
  const content = {
    ordered: () => undefined,
    judge: () => 'yes',
    next: () => [],
    senderOf: () => 0,
    lacks: () => false,
  }
  const core = new Simplex({ self: 1, members: [1, 2, 3, 4], base, delayMs: 50, ports, content } as never, [], 0)
  const hears = (message: Message, from = 2) => {
    core.step(from, message, 0)
    const { final, messages, notes } = core.take()
    const wanted = messages.flatMap((one) => (one.message.type === 'want' ? [one.message] : []))
    const votes = notes.flatMap((note) => (note.type === 'vote' ? [`${note.vote.kind} ${note.vote.view}`] : []))
    return { final: final.map(({ block }) => block.view), wanted, votes }
  }
  return { core, hears }
}

describe('who knows that a later block is final', () => {
  function behind() {
    const one = member()
    const { wanted } = one.hears({ type: 'certificate', certificate: certificateOf('finalize', 9) })
    expect(wanted).toMatchObject([{ index: 2 }])
    return one
  }

  test('asks for what did not fit into one answer from where that ended', () => {
    const chain: Message = {
      type: 'chain',
      blocks: [blockOf(2), blockOf(3)],
      certificate: certificateOf('finalize', 3),
    }
    const { hears } = behind()
    expect(hears(chain)).toMatchObject({ final: [2, 3], wanted: [{ index: 4 }] })
    expect(hears(chain)).toMatchObject({ final: [], wanted: [] })
  })

  test('is content with the end of the epoch, as nobody keeps the empty blocks behind it', () => {
    const { core, hears } = behind()
    const blocks = [blockOf(2), blockOf(3, Uint8Array.of(1))]
    hears({ type: 'chain', blocks, certificate: certificateOf('finalize', 3) })
    expect(core.end).toMatchObject({ hash: '3', certificate: { view: 3 } })
  })
})

test('no block is voted for until all before it are here, since any of them may have its batches', () => {
  const { hears } = member()
  const single = (view: number): Message => ({ type: 'chain', blocks: [blockOf(view)], certificate: undefined })
  expect(hears(proposalOf(5), leaderOf(5)).wanted).toMatchObject([{ hash: '4' }])
  expect(hears(single(4))).toMatchObject({ votes: [], wanted: [{ hash: '3' }] })
  expect(hears(single(3))).toMatchObject({ votes: [], wanted: [{ hash: '2' }] })
  expect(hears(single(2)).votes).toEqual(['notarize 5'])
})

test('a proposal that somebody passes on with another proof does not spoil the one of its leader', () => {
  const { hears } = member()
  hears(proposalOf(2, []), leaderOf(2))
  hears({ type: 'certificate', certificate: certificateOf('notarize', 2) })
  const later = {
    ...certificateOf('notarize', 2),
    votes: [2, 3, 4].map((id) => ({ ...voteOf('notarize', 2, id), clock: 9 })),
  }
  expect(hears(proposalOf(3, [later]), 2).votes).toEqual([])
  expect(hears(proposalOf(3), leaderOf(3)).votes).toEqual(['notarize 3'])
})
