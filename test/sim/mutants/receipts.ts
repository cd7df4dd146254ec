/** Mutants (deliberate bugs) of receipts, of the member history, and of the client that verifies them. */
import type { Mutant } from './mutant.ts'

const head = 'src/proofs/receipt-head.ts'
const epochs = 'src/proofs/epochs.ts'
const sender = 'src/client/verify/frame-sender.ts'
const light = 'src/client/verify/light-client.ts'
const requests = 'src/client/verify/signed-requests.ts'

export const receipts: readonly Mutant[] = [
  {
    name: 'receipt-root-not-compared',
    why: 'the client accepts any answers beside a head that members have signed',
    climate: 'receipts: altered answer',
    patches: [{ file: 'src/proofs/receipted-answer.ts', find: '!equalBytes(tree.root, head.root)', replace: 'false' }],
    breaks: ['receipts are true'],
  },
  {
    name: 'leaf-without-outcome',
    why: 'a receipt proves that a command was in the log, but not what it got',
    climate: 'receipts: altered answer',
    patches: [
      {
        file: head,
        find: '  writeLeaf(writer, author, command, outcome)\n',
        replace: '  writeLeaf(writer, author, command, { isStored: false, result: command })\n',
      },
    ],
    breaks: ['receipts are true'],
  },
  {
    name: 'leaf-without-author',
    why: "the answer to another user's copy of a command passes for the client's own",
    climate: 'receipts: answer of another user',
    patches: [
      {
        file: head,
        find: '  writeLeaf(writer, author, command, outcome)\n',
        replace: "  writeLeaf(writer, { user: '', publicKey: command }, command, outcome)\n",
      },
    ],
    breaks: ['receipts are true'],
  },
  {
    name: 'head-without-root',
    why: "members' signatures do not cover the root, so those of any entry fit a made-up tree",
    climate: 'receipts: borrowed signatures',
    patches: [
      {
        file: head,
        find: '  writer.raw(clusterId)\n  writeHead(writer, head)\n',
        replace: '  writer.raw(clusterId)\n  writeHead(writer, { ...head, root: clusterId })\n',
      },
    ],
    breaks: ['receipts are true'],
  },
  {
    name: 'receipt-of-f-members',
    why: 'the Byzantine members alone can sign a receipt',
    climate: 'receipts: too few signatures',
    patches: [
      {
        file: head,
        find: 'signatures.length < signaturesNeeded(members)',
        replace: 'signatures.length < signaturesNeeded(members) - 1',
      },
    ],
    breaks: ['receipts are true'],
  },
  {
    name: 'receipt-signer-counts-twice',
    why: 'one member can repeat its signature until there are enough',
    climate: 'receipts: repeated signatures',
    patches: [{ file: head, find: 'signer <= previous', replace: 'signer < previous' }],
    breaks: ['receipts are true'],
  },
  {
    name: 'receipt-signatures-not-verified',
    why: 'one member can sign a receipt under the ids of others',
    climate: 'receipts: misnamed signatures',
    patches: [{ file: head, find: '!signers.isSignedBy(signer, epoch, text, signature)', replace: 'false' }],
    breaks: ['receipts are true'],
  },
  {
    name: 'cosignature-not-verified',
    why: 'a member passes on the false signature of a peer, so its clients take it for the liar',
    climate: 'receipts: false cosignature',
    patches: [
      {
        file: 'src/replica/simplex/receipt-collector.ts',
        find: '!signers.isSignedBy(peer, head.epoch, headText(signers.clusterId, head), signature)',
        replace: 'false',
      },
    ],
    breaks: ['honest members prove their answers'],
  },
  {
    name: 'read-without-nonce',
    why: 'the receipt of an earlier read answers a later one',
    climate: 'receipts: old answer',
    patches: [
      { file: requests, find: 'this.random.bytes(queryNonceBytes)', replace: 'new Uint8Array(queryNonceBytes)' },
    ],
    breaks: ['linearizable', 'reads agree'],
  },
  {
    name: 'refusal-without-receipt-believed',
    why: "one member's word ends a request that it has submitted",
    climate: 'receipts: false refusal',
    patches: [{ file: sender, find: 'this.verdictOf(refusals, error)', replace: 'error' }],
    breaks: ['progress'],
  },
  {
    name: 'unstored-refusal-is-final',
    why: 'the client says that a refused command was not executed, although a member can submit it again',
    climate: 'receipts: replayed frames',
    patches: [{ file: requests, find: 'if (request.isStored) return', replace: 'if (!mayPass(error)) return' }],
    breaks: ['not executed is true'],
  },
  {
    name: 'receipt-awaited-for-ever',
    why: 'the client stays with a member that withholds its frames',
    climate: 'receipts: withheld answer',
    patches: [{ file: sender, find: 'scheduler.after(waitMs, ', replace: 'scheduler.after(1e9, ' }],
    breaks: ['progress', 'requests end in time'],
  },
  {
    name: 'grant-believed-from-watch',
    why: "a waiter takes one member's event for the grant of a lock",
    climate: 'receipts: false watch',
    patches: [{ file: 'src/sync/acquire.ts', find: 'this.ports.doubtWatches === undefined', replace: 'true' }],
    breaks: ['tokens rise', 'held is true', 'one leader'],
  },
  {
    name: 'leader-believed-from-watch',
    why: "an observer takes one member's events for the course of an election",
    climate: 'receipts: false watch',
    patches: [{ file: 'src/sync/entries.ts', find: 'ports.doubtWatches !== undefined', replace: 'false' }],
    breaks: ['elections in order'],
  },
  {
    name: 'former-members-believed',
    why: 'the client accepts a fresh answer from the members of an epoch that it knows to be over',
    climate: 'receipts: former members',
    patches: [{ file: sender, find: 'if (epoch < epochs.newest)', replace: 'if (false)' }],
    breaks: ['receipts are true'],
  },
  {
    name: 'stored-epoch-ignored',
    why: 'a client that starts again can be led back to the members of an earlier epoch',
    climate: 'receipts: former members',
    patches: [{ file: light, find: ' || known.newest < this.options.minEpoch', replace: '' }],
    breaks: ['receipts are true'],
  },
  {
    name: 'first-history-believed',
    why: 'a new client trusts the first history, without asking the other members for later epochs',
    climate: 'receipts: former members',
    patches: [{ file: light, find: '!this.hasHeardEnough(known)', replace: 'false' }],
    breaks: ['receipts are true'],
  },
  {
    name: 'history-of-any-cluster',
    why: 'a member can make up a cluster whose keys it has',
    climate: 'receipts: other cluster',
    patches: [{ file: light, find: '!equalBytes(claimed.clusterId, this.options.clusterId)', replace: 'false' }],
    breaks: ['receipts are true'],
  },
  {
    name: 'history-without-quorum',
    why: 'the Byzantine members alone can end an epoch in the history that they show',
    climate: 'receipts: false history',
    patches: [{ file: epochs, find: 'signers.size >= quorumOf(this.votersOf(newest).length)', replace: 'true' }],
    breaks: ['receipts are true'],
  },
  {
    name: 'history-voter-counts-twice',
    why: 'one member can repeat its vote for the end of an epoch until there are enough',
    climate: 'receipts: false history',
    patches: [{ file: epochs, find: 'signers.size === votes.length && signers.size >=', replace: 'votes.length >=' }],
    breaks: ['receipts are true'],
  },
  {
    name: 'history-votes-not-verified',
    why: 'one member can vote for the end of an epoch under the ids of others',
    climate: 'receipts: false history',
    patches: [{ file: epochs, find: '!votes.every((vote) => this.hasSigned(vote))', replace: 'false' }],
    breaks: ['receipts are true'],
  },
]
