/** How a single Simplex member handles messages that arrive in an awkward order. */
import { describe, expect, test } from 'vitest'
import { Simplex } from '../../../consensus/simplex/index.ts'
import type { Block, Certificate, Message, Note, VoteKind } from '../../../consensus/simplex/index.ts'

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
function member(restored: readonly Note[] = []) {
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
    lacks: () => false,
  }
  const core = new Simplex({ self: 1, members: [1, 2, 3, 4], base, delayMs: 50, ports, content } as never, restored, 0)
  const hears = (message: Message, from = 2) => {
    core.step(from, message, 0)
    const { final, messages, notes } = core.take()
    const wanted = messages.flatMap((one) => (one.message.type === 'want' ? [one.message] : []))
    const votes = notes.flatMap((note) => (note.type === 'vote' ? [`${note.vote.kind} ${note.vote.view}`] : []))
    return { final: final.map(({ block }) => block.view), wanted, votes, notes }
  }
  return { content, core, hears }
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
  expect(hears(single(2)).votes).toEqual(['finalize 4', 'notarize 5'])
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

test('a block that names the next leader gets no vote, and if it is certified, the members still lead in turn', () => {
  const { core, hears } = member()
  const named = { block: { ...blockOf(2), heir: 3 }, proof: [], vote: voteOf('notarize', 2, leaderOf(2)) }
  expect(hears({ type: 'proposal', proposal: named }, leaderOf(2)).votes).not.toContain('notarize 2')
  hears({ type: 'certificate', certificate: certificateOf('notarize', 2) })
  expect([core.view, core.leader]).toEqual([3, leaderOf(3)])
  expect(hears(proposalOf(3), leaderOf(3)).votes).toEqual(['notarize 3'])
})

describe('a forged certificate in the proof of a good block', () => {
  const genuine = certificateOf('notarize', 2)
  const padded = proposalOf(3, [{ ...genuine, hash: 'rival', votes: [] }, genuine])

  test('is not noted', () => {
    const { hears } = member()
    hears(proposalOf(2, []), leaderOf(2))
    hears({ type: 'certificate', certificate: genuine })
    const { notes, votes } = hears(padded, leaderOf(3))
    expect(votes).toEqual(['notarize 3'])
    expect(JSON.stringify(notes)).not.toContain('rival')
  })

  test('is not believed after a restart if release 0.2.0 has noted it', () => {
    expect(member([padded as Note]).core.ballots.known(2)?.certified).toEqual(genuine)
  })
})

describe('a vote to finalize', () => {
  const notarized = (view: number): Message => ({ type: 'certificate', certificate: certificateOf('notarize', view) })
  const single = (view: number): Message => ({ type: 'chain', blocks: [blockOf(view)], certificate: undefined })

  test('waits for the block and its ancestors, and is noted after them', () => {
    const { hears } = member()
    expect(hears(notarized(3))).toMatchObject({ votes: [], wanted: [{ hash: '3' }] })
    expect(hears(single(3)).votes).toEqual([])
    expect(hears(single(2)).notes.slice(0, 3)).toMatchObject([
      { proposal: { block: { view: 2 }, vote: { hash: '2' } } },
      { proposal: { block: { view: 3 }, vote: { hash: '3' } } },
      { vote: { kind: 'finalize', view: 3 } },
    ])
  })

  test('waits for the batches of the block', () => {
    const { content, core, hears } = member()
    content.lacks = () => true
    expect([...hears(notarized(2)).votes, ...hears(single(2)).votes]).toEqual([])
    content.lacks = () => false
    core.contentChanged(0)
    expect(core.take().votes).toMatchObject([{ kind: 'finalize', view: 2 }])
  })

  test('is not given for a block that arrives after this member has voted against its view', () => {
    const { core, hears } = member()
    hears(notarized(2))
    core.tick(1_000)
    expect(core.take().votes).toContainEqual(expect.objectContaining({ kind: 'nullify', view: 2 }))
    expect(hears(single(2)).votes).toEqual([])
  })
})
