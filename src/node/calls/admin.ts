/** The handlers of the calls of `admin`: status, membership, leadership and snapshots. */
import { NitroError, isBytes } from '../../../base/index.ts'
import { builtinCommand, builtins, drawMethods } from '../../../execution/index.ts'
import type { NodeStatus } from '../../api/index.ts'
import { severalOperators } from '../../proofs/index.ts'
import { planAdd, planPromote, planRemove, planReplace, planUpdate } from '../../replica/index.ts'
import type { Group } from '../../replica/index.ts'
import { newestFlag } from '../../wire/index.ts'
import type { CallParams, CallValue, adminCalls } from '../../wire/index.ts'
import { count, movedTo, newAddress, newName, optionalText, targetOf, text, wholeNumber } from '../admin/params.ts'
import { watchList } from '../admin/watch-list.ts'
import { allowSecret, secretIsForOwner } from '../backups/with-secret.ts'
import { noAddressChanges, noLearners } from '../bft-refusals.ts'
import type { CallParts, ControlCall, Handlers } from './call.ts'

const votesAreAssigned =
  'the leader assigns the votes while all members have the option discover: raise the option voters to get more voters'

const catchUpMs = 3_000

export const adminHandlers: Handlers<typeof adminCalls> = {
  status: (_, { admin }) => statusValue(admin.status()),
  members: (_, { admin }) => admin.members().map((member) => ({ ...member })),
  card: (_, { admin }) => ({ ...admin.card() }),
  hash: async (_, { admin }) => ({ ...(await admin.hash()) }),
  watches(_, { admin }) {
    const list = watchList(admin.group.watches.list())
    return { ...list, watches: list.watches.map((one) => ({ ...one })) }
  },
  async *snapshot(call, parts) {
    const keys = await keysForSecret(call, parts)
    await catchUp(call, parts)
    yield* parts.admin.snapshot(keys)
  },
  changeMembers: ({ params }, { admin }) => admin.changeMembers(params),
  async addMember({ params }, { admin: { group } }) {
    if (targetOf(params) === 'learner') mustHaveLearners(group)
    await group.ordering.change((view) => planAdd(view, newName(params), newAddress(params), targetOf(params)))
  },
  async promoteMember({ params }, { admin: { group } }) {
    mustHaveLearners(group)
    if (group.autopilot?.isActive === true) throw new NitroError('InvalidArgument', votesAreAssigned)
    await group.ordering.change((view) => planPromote(view, text(params, 'name')))
  },
  async updateMember({ params }, { admin: { group } }) {
    const operators = group.ordering.operators?.length ?? 0
    if (operators > 0) throw operators > 1 ? severalOperators(operators) : noAddressChanges()
    await group.ordering.change((view) => planUpdate(view, text(params, 'name'), newAddress(params)))
  },
  async removeMember({ params }, { admin: { group } }) {
    const id = count(params, 'id')
    await group.parts.draws.removeMember(id, () =>
      group.ordering.change((view) => planRemove(view, text(params, 'name'), id)),
    )
  },
  async replaceMember({ params }, { admin: { group } }) {
    const id = count(params, 'id')
    await group.parts.draws.removeMember(id, () =>
      group.ordering.change((view) => planReplace(view, text(params, 'name'), movedTo(params), id)),
    )
  },
  transferLeadership: ({ params }, { admin: { group } }) => group.ordering.transfer(optionalText(params, 'to')),
  async newDrawKey({ params }, { admin: { group } }) {
    group.intake.requireAvailable(builtinCommand({ program: builtins.draws, method: drawMethods.want }))
    await group.parts.draws.renew(signedOf(params))
  },
  async chooseState({ params }, { admin: { group } }) {
    await group.parts.divergence.choose(text(params, 'name'), signedOf(params))
  },
  skipCall: ({ params }, { admin: { group } }) =>
    group.parts.interruptions.approve({
      index: wholeNumber(params, 'index'),
      position: wholeNumber(params, 'position'),
    }),
  async finishUpgrade({ options }, { admin: { group } }) {
    await group.deferredFlags.finish(options)
    return newestFlag
  },
  clearAlarm: async (_, { admin: { group } }) => group.parts.secondCluster.clear(),
}

function signedOf({ signed }: CallParams): Uint8Array | undefined {
  return isBytes(signed) ? signed : undefined
}

function mustHaveLearners({ ordering }: Group): void {
  // The code is that of every other change without a signature.
  if (ordering.isBft) throw noLearners((ordering.operators?.length ?? 0) > 0 ? 'PermissionDenied' : undefined)
}

/**
 * A backup must not miss an erasure that was acknowledged before it began. A member that cannot catch up still gives its
 * state, and leaves most of the caller's time for that.
 */
async function catchUp({ options }: ControlCall, { admin: { group }, replica }: CallParts): Promise<void> {
  if (group.halted || !group.ordering.reachesLeader) return
  const deadlineMs = replica.ports.clock.monotonicMs() + Math.min(catchUpMs, (options.timeoutMs ?? Infinity) / 4)
  await new Promise<void>((resolve) => group.barrier({ deadlineMs, run: resolve, failed: () => resolve() }))
}

/** The public keys for which a snapshot is to hold the cluster secret. Throws `PermissionDenied`, `InvalidArgument`. */
async function keysForSecret(
  { caller, connection, params }: ControlCall,
  { admin, auditRecorder, auth }: CallParts,
): Promise<readonly string[] | undefined> {
  const { secretFor } = params
  if (connection === undefined) {
    if (caller === 'owner' || secretFor === undefined) return allowSecret(secretFor, auditRecorder.ofProcess)
    throw new NitroError('PermissionDenied', "secretFor needs the node's own admin, or a client")
  }
  const { login } = connection
  return allowSecret(
    secretFor,
    (operation, work) => auditRecorder.during(login.actorOf(params), operation, work),
    () => {
      if (admin.isBft && auth.enabled && login.actorOf(params).by !== 'owner') throw secretIsForOwner()
    },
  )
}

function statusValue(status: NodeStatus): CallValue {
  const { active, offered, heldBack = [], evidence, ...facts } = status
  const value = { ...facts, active: [...active], offered: [...offered], heldBack: [...heldBack] }
  return evidence === undefined ? value : { ...value, evidence }
}
