/**
 * The behaviours of simulated Byzantine members, such as equivocating, withholding and replaying. Their names are those
 * of the coverage table.
 */
import { below, latin1 } from '../../../base/index.ts'
import { nextIndexOf } from '../../../consensus/simplex/index.ts'
import type { Block, Certificate, Message, Proposal, Vote, VoteKind } from '../../../consensus/simplex/index.ts'
import { EntryBuilder } from '../../../execution/index.ts'
import { nodeCrypto } from '../../storage/index.ts'
import type { LieName } from '../reached/rows.ts'
import { falseSnapshots } from './false-states.ts'
import { forger } from './forger.ts'
import { activator, overloader } from './hostile-batches.ts'
import { batchOf, viewsAhead } from './liar.ts'
import type { Lie, Liar } from './liar.ts'
import { timeShifter } from './time-shifter.ts'
import { usurper } from './usurper.ts'

const voteKinds: readonly VoteKind[] = ['notarize', 'nullify', 'finalize']
const kept = 200
/** This many of the latest batches may still be ordered. */
const recent = 30

/** Sends no consensus messages at all. */
const silent = (): Lie => ({ says: () => [], gives: () => false, asks: () => false })

/** Sends blocks and batches to some peers only, and never sends certificates. */
const withholder = ({ random }: Liar): Lie => ({
  says(message) {
    if (message.type === 'vote') return [message]
    return message.type === 'proposal' && random.chance(0.5) ? [message] : []
  },
  gives: () => random.chance(0.5),
})

/** Equivocates: sends a different block, and votes for that block, to some of the peers (by default half). */
function twoFaced(
  liar: Liar,
  other: (proposal: Proposal) => Proposal | undefined,
  share = 0.5,
): NonNullable<Lie['says']> {
  const others = new Map<
    number,
    { readonly honest: string; readonly proposal: Proposal; readonly fooled: Set<string> }
  >()
  return (message, to) => {
    if (message.type === 'proposal' && liar.isOwn(message.proposal.vote)) {
      const { view } = message.proposal.block
      if (!others.has(view)) {
        const proposal = other(message.proposal)
        const fooled = new Set(liar.peers.filter(() => liar.random.chance(share)))
        if (proposal !== undefined) others.set(view, { honest: message.proposal.vote.hash, proposal, fooled })
      }
      const twin = others.get(view)
      return twin?.fooled.has(to) === true ? [{ type: 'proposal', proposal: twin.proposal }] : [message]
    }
    if (message.type !== 'vote' || !liar.isOwn(message.vote)) return [message]
    const { vote } = message
    const twin = others.get(vote.view)
    if (twin === undefined || vote.hash !== twin.honest || !twin.fooled.has(to)) return [message]
    return [{ type: 'vote', vote: liar.signed({ ...vote, hash: twin.proposal.vote.hash }) }]
  }
}

/** Reports arbitrary clock readings, different for each peer, and stamps some of its blocks with a future time. */
function wrongClock(liar: Liar): Lie {
  const { random } = liar
  const wrong = (time: number): number =>
    random.pick([0, Number.MAX_SAFE_INTEGER, time + 60_000, Math.max(0, time - 60_000), below(random, 2 ** 32)])
  const lied = (vote: Vote): Vote =>
    liar.isOwn(vote) ? liar.signed({ ...vote, clock: wrong(vote.clock), wall: wrong(vote.wall) }) : vote
  const blocks = twoFaced(
    liar,
    (proposal) => {
      const { block } = proposal
      const { logTime } = block
      return random.chance(0.5) ? liar.proposed(proposal, { ...block, logTime: logTime + 10_000 }) : undefined
    },
    1,
  )
  return {
    says: (given, to) =>
      blocks(given, to).map((message) => {
        if (message.type === 'vote') return { ...message, vote: lied(message.vote) }
        if (message.type !== 'proposal') return message
        const { proposal } = message
        return { ...message, proposal: { ...proposal, vote: lied(proposal.vote) } }
      }),
  }
}

/** Signs two blocks in each of its views. */
function twins(liar: Liar): Lie {
  const heard: string[] = []
  return {
    says: twoFaced(liar, (proposal) => {
      const { block } = proposal
      const batches = block.batches.length > 0 ? block.batches.slice(1) : heard.slice(-1)
      return liar.proposed(proposal, { ...block, batches })
    }),
    gets(batch) {
      heard.push(latin1(nodeCrypto.sha256(batch)))
    },
  }
}

/** Builds on any block that ever got a certificate. */
function forker(liar: Liar): Lie {
  const blocks = new Map<string, Block>()
  const certificates: Certificate[] = []
  const learn = (message: Message): void => {
    if (message.type === 'certificate') certificates.push(message.certificate)
    if (message.type !== 'proposal') return
    blocks.set(message.proposal.vote.hash, message.proposal.block)
    certificates.push(...message.proposal.proof)
  }
  const says = twoFaced(liar, (proposal) => {
    const { block, proof } = proposal
    const known = certificates.filter(({ hash, view }) => blocks.has(hash) && view < block.parentView).slice(-kept)
    if (known.length === 0) return undefined
    const certificate = liar.random.pick(known)
    const parent = blocks.get(certificate.hash) as Block
    const place = { parentView: parent.view, parentHash: certificate.hash, index: nextIndexOf(parent) }
    return liar.proposed(proposal, { ...block, ...place }, [certificate, ...proof.slice(-1)])
  })
  return {
    says(message, to) {
      learn(message)
      return says(message, to)
    },
    hears: learn,
  }
}

/** Signs conflicting votes of every kind in a view, and votes for the previous epoch too. */
const signer = (liar: Liar): Lie => ({
  says(message) {
    if (message.type !== 'vote' || message.vote.epoch === 0 || !liar.random.chance(0.5)) return [message]
    return [{ type: 'vote', vote: liar.signed({ ...message.vote, epoch: message.vote.epoch - 1 }) }, message]
  },
  hears(message) {
    const vote =
      message.type === 'proposal' ? message.proposal.vote : message.type === 'vote' ? message.vote : undefined
    if (vote === undefined || vote.hash === '') return
    for (const kind of voteKinds) {
      if (!liar.random.chance(0.3)) continue
      const other = liar.signed({ ...vote, kind, hash: kind === 'nullify' ? '' : vote.hash })
      liar.tell(liar.random.pick(liar.peers), { type: 'vote', vote: other })
    }
  },
})

/** Replays old messages and batches to random peers. */
function replayer(liar: Liar): Lie {
  const messages: Message[] = []
  const batches: Uint8Array[] = []
  return {
    hears(message) {
      if (messages.length < 10 * kept || liar.random.chance(0.1)) messages[below(liar.random, 10 * kept)] = message
      const old = messages[below(liar.random, messages.length)]
      if (old !== undefined && liar.random.chance(0.3)) liar.tell(liar.random.pick(liar.peers), old)
    },
    gets(batch) {
      batches.push(batch)
      if (liar.random.chance(0.3)) liar.give(liar.random.pick(liar.peers), liar.random.pick(batches.slice(-recent)))
    },
  }
}

/** The view of a vote; 0 for other messages. */
const viewOf = (message: Message): number => (message.type === 'vote' ? message.vote.view : 0)

/** Resubmits the commands of other members in batches of its own. */
function repeater(liar: Liar): Lie {
  const entries: Uint8Array[] = []
  let view = 0
  return {
    hears(message) {
      view = Math.max(view, viewOf(message))
    },
    gets(batch) {
      entries.push(batch.subarray(16))
      if (!liar.random.chance(0.2)) return
      const again = batchOf(liar.random.pick(entries), view, liar)
      for (const to of liar.peers) liar.give(to, again)
    },
  }
}

/** Withholds batches, even those that its own blocks refer to. */
const hoarder = (liar: Liar): Lie => ({
  says: twoFaced(liar, (proposal) => {
    const { block } = proposal
    const batch = batchOf(new EntryBuilder().finish(0, 0), block.view, liar)
    for (const peer of liar.peers) if (liar.random.chance(0.3)) liar.give(peer, batch)
    const batches = [...block.batches.slice(0, 8), latin1(nodeCrypto.sha256(batch))]
    return liar.proposed(proposal, { ...block, batches })
  }),
  gives: () => false,
})

/** Floods its peers with votes for future views, batches and requests. */
const flooder = (liar: Liar): Lie => ({
  hears(message) {
    const view = viewOf(message)
    if (message.type !== 'vote' || liar.peers.length === 0) return
    const to = liar.random.pick(liar.peers)
    const vote = liar.signed({ ...message.vote, view: view + below(liar.random, viewsAhead) })
    liar.tell(to, { type: 'vote', vote })
    if (liar.random.chance(0.3)) liar.tell(to, { type: 'want', hash: latin1(liar.random.bytes(32)), index: 1 })
    if (liar.random.chance(0.5)) liar.give(to, batchOf(new EntryBuilder().finish(0, 0), view, liar))
  },
})

export const lies: Readonly<Record<LieName, (liar: Liar) => Lie>> = {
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
  forger,
  'time shifter': timeShifter,
  overloader,
  activator,
}
