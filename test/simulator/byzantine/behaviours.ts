/**
 * The behaviours of simulated Byzantine members, such as equivocating, withholding and replaying. Their names are those
 * of the coverage table.
 */
import { below, latin1 } from '../../../base/index.ts'
import { nextIndexOf } from '../../../consensus/simplex/index.ts'
import type { Block, Certificate, Message, Proposal, Vote, VoteKind } from '../../../consensus/simplex/index.ts'
import { EntryBuilder } from '../../../execution/index.ts'
import { nodeCrypto } from '../../../src/disk/index.ts'
import type { BehaviourName } from '../coverage-table/rows.ts'
import { drawForger } from './draw-forger.ts'
import { falseDocuments } from './false-documents.ts'
import { falseFolds } from './false-folds.ts'
import { falseHashes } from './false-hashes.ts'
import { falseSnapshots } from './false-snapshots.ts'
import { forger } from './forger.ts'
import { falseMaker, spender } from './free-riders.ts'
import { activator, overloader } from './hostile-batches.ts'
import { impostor } from './impostor.ts'
import { batchOf, viewsAhead } from './byzantine-member.ts'
import type { ByzantineBehaviour, ByzantineMember } from './byzantine-member.ts'
import { timeShifter } from './time-shifter.ts'
import { usurper } from './usurper.ts'

const voteKinds: readonly VoteKind[] = ['notarize', 'nullify', 'finalize']
const kept = 200
/** This many of the latest batches may still be ordered. */
const recent = 30

/** Sends no consensus messages at all. */
const silent = (): ByzantineBehaviour => ({
  rewriteMessage: () => [],
  sendsBatchTo: () => false,
  sendsOtherTo: () => false,
})

/** Sends blocks and batches to some peers only, and never sends certificates. */
const withholder = ({ random }: ByzantineMember): ByzantineBehaviour => ({
  rewriteMessage(message) {
    if (message.type === 'vote') return [message]
    return message.type === 'proposal' && random.chance(0.5) ? [message] : []
  },
  sendsBatchTo: () => random.chance(0.5),
})

function voteFor({ vote }: Proposal, voter: ByzantineMember, to: string): void {
  for (const kind of ['notarize', 'finalize'] as const)
    voter.send(to, { type: 'vote', vote: voter.signed({ ...vote, kind }) })
}

/** Equivocates: sends a different block, and votes for that block, to some of the peers (by default half). */
function equivocate(
  byzantine: ByzantineMember,
  other: (proposal: Proposal) => Proposal | undefined,
  share = 0.5,
): NonNullable<ByzantineBehaviour['rewriteMessage']> {
  const others = new Map<
    number,
    { readonly honest: string; readonly proposal: Proposal; readonly fooled: Set<string> }
  >()
  return (message, to) => {
    if (message.type === 'proposal' && byzantine.isOwn(message.proposal.vote)) {
      const { view } = message.proposal.block
      if (!others.has(view)) {
        const proposal = other(message.proposal)
        const fooled = new Set(byzantine.peers.filter(() => byzantine.random.chance(share)))
        if (proposal !== undefined) others.set(view, { honest: message.proposal.vote.hash, proposal, fooled })
      }
      const twin = others.get(view)
      if (twin?.fooled.has(to) !== true) return [message]
      for (const accomplice of byzantine.accomplices) voteFor(twin.proposal, accomplice, to)
      return [{ type: 'proposal', proposal: twin.proposal }]
    }
    if (message.type !== 'vote' || !byzantine.isOwn(message.vote)) return [message]
    const { vote } = message
    const twin = others.get(vote.view)
    if (twin === undefined || vote.hash !== twin.honest || !twin.fooled.has(to)) return [message]
    return [{ type: 'vote', vote: byzantine.signed({ ...vote, hash: twin.proposal.vote.hash }) }]
  }
}

/** Reports arbitrary clock readings, different for each peer, and stamps some of its blocks with a future time. */
function wrongClock(byzantine: ByzantineMember): ByzantineBehaviour {
  const { random } = byzantine
  const wrong = (time: number): number =>
    random.pick([0, Number.MAX_SAFE_INTEGER, time + 60_000, Math.max(0, time - 60_000), below(random, 2 ** 32)])
  const lied = (vote: Vote): Vote =>
    byzantine.isOwn(vote) ? byzantine.signed({ ...vote, clock: wrong(vote.clock), wall: wrong(vote.wall) }) : vote
  const blocks = equivocate(
    byzantine,
    (proposal) => {
      const { block } = proposal
      const { logTime } = block
      return random.chance(0.5) ? byzantine.proposed(proposal, { ...block, logTime: logTime + 10_000 }) : undefined
    },
    1,
  )
  return {
    rewriteMessage: (given, to) =>
      blocks(given, to).map((message) => {
        if (message.type === 'vote') return { ...message, vote: lied(message.vote) }
        if (message.type !== 'proposal') return message
        const { proposal } = message
        return { ...message, proposal: { ...proposal, vote: lied(proposal.vote) } }
      }),
  }
}

/** Signs two blocks in each of its views. */
function twins(byzantine: ByzantineMember): ByzantineBehaviour {
  const heard: string[] = []
  return {
    rewriteMessage: equivocate(byzantine, (proposal) => {
      const { block } = proposal
      const batches = block.batches.length > 0 ? block.batches.slice(1) : heard.slice(-1)
      return byzantine.proposed(proposal, { ...block, batches })
    }),
    onBatch(batch) {
      heard.push(latin1(nodeCrypto.sha256(batch)))
    },
  }
}

/** Builds on any block that ever got a certificate. */
function forker(byzantine: ByzantineMember): ByzantineBehaviour {
  const blocks = new Map<string, Block>()
  const certificates: Certificate[] = []
  const learn = (message: Message): void => {
    if (message.type === 'certificate') certificates.push(message.certificate)
    if (message.type !== 'proposal') return
    blocks.set(message.proposal.vote.hash, message.proposal.block)
    certificates.push(...message.proposal.proof)
  }
  const rewriteMessage = equivocate(byzantine, (proposal) => {
    const { block, proof } = proposal
    const known = certificates.filter(({ hash, view }) => blocks.has(hash) && view < block.parentView).slice(-kept)
    if (known.length === 0) return undefined
    const certificate = byzantine.random.pick(known)
    const parent = blocks.get(certificate.hash) as Block
    const place = { parentView: parent.view, parentHash: certificate.hash, index: nextIndexOf(parent) }
    return byzantine.proposed(proposal, { ...block, ...place }, [certificate, ...proof.slice(-1)])
  })
  return {
    rewriteMessage(message, to) {
      learn(message)
      return rewriteMessage(message, to)
    },
    onMessage: learn,
  }
}

/** Signs conflicting votes of every kind in a view, and votes for the previous epoch too. */
const signer = (byzantine: ByzantineMember): ByzantineBehaviour => ({
  rewriteMessage(message) {
    if (message.type !== 'vote' || message.vote.epoch === 0 || !byzantine.random.chance(0.5)) return [message]
    return [{ type: 'vote', vote: byzantine.signed({ ...message.vote, epoch: message.vote.epoch - 1 }) }, message]
  },
  onMessage(message) {
    const vote =
      message.type === 'proposal' ? message.proposal.vote : message.type === 'vote' ? message.vote : undefined
    if (vote === undefined || vote.hash === '') return
    for (const kind of voteKinds) {
      if (!byzantine.random.chance(0.3)) continue
      const other = byzantine.signed({ ...vote, kind, hash: kind === 'nullify' ? '' : vote.hash })
      byzantine.send(byzantine.random.pick(byzantine.peers), { type: 'vote', vote: other })
    }
  },
})

/** Replays old messages and batches to random peers. */
function replayer(byzantine: ByzantineMember): ByzantineBehaviour {
  const messages: Message[] = []
  const batches: Uint8Array[] = []
  return {
    onMessage(message) {
      if (messages.length < 10 * kept || byzantine.random.chance(0.1))
        messages[below(byzantine.random, 10 * kept)] = message
      const old = messages[below(byzantine.random, messages.length)]
      if (old !== undefined && byzantine.random.chance(0.3)) byzantine.send(byzantine.random.pick(byzantine.peers), old)
    },
    onBatch(batch) {
      batches.push(batch)
      if (byzantine.random.chance(0.3))
        byzantine.sendBatch(byzantine.random.pick(byzantine.peers), byzantine.random.pick(batches.slice(-recent)))
    },
  }
}

/** The view of a vote; 0 for other messages. */
const viewOf = (message: Message): number => (message.type === 'vote' ? message.vote.view : 0)

/** Resubmits the commands of other members in batches of its own. */
function repeater(byzantine: ByzantineMember): ByzantineBehaviour {
  const entries: Uint8Array[] = []
  let view = 0
  return {
    onMessage(message) {
      view = Math.max(view, viewOf(message))
    },
    onBatch(batch) {
      entries.push(batch.subarray(16))
      if (!byzantine.random.chance(0.2)) return
      const again = batchOf(byzantine.random.pick(entries), view, byzantine)
      for (const to of byzantine.peers) byzantine.sendBatch(to, again)
    },
  }
}

/** Withholds batches, even those that its own blocks refer to. */
const hoarder = (byzantine: ByzantineMember): ByzantineBehaviour => ({
  rewriteMessage: equivocate(byzantine, (proposal) => {
    const { block } = proposal
    const batch = batchOf(new EntryBuilder().finish(0, 0), block.view, byzantine)
    for (const peer of byzantine.peers) if (byzantine.random.chance(0.3)) byzantine.sendBatch(peer, batch)
    const batches = [...block.batches.slice(0, 8), latin1(nodeCrypto.sha256(batch))]
    return byzantine.proposed(proposal, { ...block, batches })
  }),
  sendsBatchTo: () => false,
})

/** Floods its peers with votes for future views, batches and requests. */
const flooder = (byzantine: ByzantineMember): ByzantineBehaviour => ({
  onMessage(message) {
    const view = viewOf(message)
    if (message.type !== 'vote' || byzantine.peers.length === 0) return
    const to = byzantine.random.pick(byzantine.peers)
    const vote = byzantine.signed({ ...message.vote, view: view + below(byzantine.random, viewsAhead) })
    byzantine.send(to, { type: 'vote', vote })
    if (byzantine.random.chance(0.3))
      byzantine.send(to, { type: 'want', hash: latin1(byzantine.random.bytes(32)), index: 1 })
    if (byzantine.random.chance(0.5)) byzantine.sendBatch(to, batchOf(new EntryBuilder().finish(0, 0), view, byzantine))
  },
})

export const byzantineBehaviours: Readonly<Record<BehaviourName, (byzantine: ByzantineMember) => ByzantineBehaviour>> =
  {
    silent,
    twins,
    forker,
    withholder,
    signer,
    replayer,
    repeater,
    'wrong clock': wrongClock,
    hoarder,
    flooder,
    usurper,
    'false snapshots': falseSnapshots,
    'false documents': falseDocuments,
    'false folds': falseFolds,
    forger,
    'time shifter': timeShifter,
    overloader,
    'draw forger': drawForger,
    spender,
    'false maker': falseMaker,
    activator,
    'false hashes': falseHashes,
    impostor,
    deceiver: () => ({}),
  }
