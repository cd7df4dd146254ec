/** Gives a proposal to its cluster. The member that takes it may be Byzantine, so only the member history shows what happened. */
import { NitroError, equalBytes, hex } from '../../../base/index.ts'
import type { Admin, ChangeMembersOptions, RequestOptions } from '../../api/index.ts'
import { approvalOf, lackingText } from '../../proofs/index.ts'
import type { Epochs } from '../../proofs/index.ts'
import { withHint } from '../failure.ts'
import { historyIn, signedBytes } from './proposal.ts'
import type { Proposal } from './proposal.ts'

/** The verified history of a cluster that takes proposals. Throws `ProtocolMismatch`. */
export async function historyOf(admin: Admin, options: RequestOptions): Promise<Epochs> {
  const history = historyIn(await admin.card(options))
  if (history !== undefined) return history
  throw new NitroError('ProtocolMismatch', 'only a cluster that runs BFT has operators; this one runs Raft')
}

/** Throws `PermissionDenied` unless a proposal has all the signatures that it needs. */
export function requireComplete({ change, history }: Proposal): void {
  const approval = approvalOf(history.operators, change)
  if (approval.isComplete) return
  throw withHint(
    new NitroError('PermissionDenied', `this proposal still needs the signatures of ${lackingText(approval)}`),
    'an operator signs with "nitrostate trust proposal sign FILE --operator-key KEY"',
  )
}

/** Whether the cluster has applied this proposal. Throws if it never can: `InvalidArgument`, `ProposalDropped`. */
export async function isApplied(admin: Admin, { change }: Proposal, options: RequestOptions): Promise<boolean> {
  const history = await historyOf(admin, options)
  if (!equalBytes(history.clusterId, change.clusterId)) {
    const message = `this proposal is for the cluster ${hex(change.clusterId)}, but ${hex(history.clusterId)} has answered`
    throw withHint(
      new NitroError('InvalidArgument', message),
      'check --endpoints; a restored cluster needs a new proposal',
    )
  }
  const applied = history.changeOf(change.epoch)
  if (applied === undefined || equalBytes(applied.text, change.text)) return applied !== undefined
  throw withHint(
    new NitroError('ProposalDropped', 'another signed change came first, so this proposal is void', {
      retryable: false,
    }),
    'make a new proposal, and have it signed again',
  )
}

/** Resolves when the history proves that the change is in force. Throws the error of an order that the machine refused. */
export async function submit(
  admin: Admin,
  proposal: Proposal,
  { force, ...options }: ChangeMembersOptions,
): Promise<void> {
  await admin.changeMembers(signedBytes(proposal), { ...options, force })
  if (await isApplied(admin, proposal, options)) return
  throw withHint(
    new NitroError('Unavailable', 'the member reports the change as done, but shows no proof of it', {
      executed: 'maybe',
    }),
    'run this again with another member in --endpoints',
  )
}
