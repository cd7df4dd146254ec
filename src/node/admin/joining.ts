/**
 * The leader's side of joining a cluster: checks a new node's invite or reservation, and adds it to the member table.
 */
import { Fields, NitroError, equalBytes, flagNumbers, isBytes } from '../../../base/index.ts'
import { emptyProgramSet } from '../../../execution/index.ts'
import {
  decodeOffer,
  encodeConfiguration,
  isClaimed,
  memberByName,
  slotFor,
  planJoin,
  reservedSlot,
} from '../../replica/index.ts'
import type { Configuration, Founder, Group, Member, Replica } from '../../replica/index.ts'
import type { CallParams, CallValue } from '../../wire/index.ts'
import { count, newAddress, newName, optionalText, targetOf } from './params.ts'

/** Redeems a member invite, unless `check` throws. `taker` identifies the joining node. Throws `InviteInvalid`. */
export type UseInvite = (invite: Fields, taker: Uint8Array, check: () => void) => Promise<{ readonly learner: boolean }>

/** Admits a node in two calls. The first only returns the slot (`place`) that it may claim; the second claims it. */
export async function joinCluster(
  replica: Replica,
  group: Group,
  params: CallParams,
  useInvite: UseInvite,
): Promise<CallValue> {
  const name = newName(params)
  const { incarnation } = params
  if (!isBytes(incarnation) || incarnation.length !== 16) {
    throw new NitroError('InvalidArgument', 'join: incarnation must be 16 bytes')
  }
  const request = {
    name,
    incarnation: Uint8Array.from(incarnation),
    address: newAddress(params),
    target: targetOf(params),
    ...keysOf(replica, group, params),
  }
  const { signed } = group.ordering
  if (signed !== undefined) return admittedBySignature(group, request, signed.proof)
  const invite = params['invite'] === undefined ? undefined : new Fields(params['invite'], 'an invite')
  const invited = invite && (await useInvite(invite, incarnation, () => mustBeFree(group.configuration, request)))
  if (invited === undefined) mustBeReserved(replica, group, request)
  else if (invited.learner) request.target = 'learner'
  const offer = isBytes(params['offer']) ? decodeOffer(params['offer']) : emptyProgramSet
  const unable = replica.handshakes.checkNewcomer(name, [optionalText(params, 'machine') ?? ''], offer)
  if (unable !== undefined) throw unable
  const place = count(params, 'place')
  let shown = 0
  await group.ordering.change((view) => {
    shown = slotFor(view.configuration, request)
    const plan = planJoin(view, { ...request, place: place ?? shown })
    return place === undefined && admitted(view.configuration, request) === undefined ? undefined : plan
  })
  const member = admitted(group.configuration, request)
  if (member === undefined && place === undefined) return { place: shown }
  if (member === undefined) throw new NitroError('ProposalDropped', `${name} was not admitted; ask again`)
  return { id: member.id, configuration: encodeConfiguration(group.configuration) }
}

/**
 * Returns the joining node's keys if the member table supports keys. Throws `Unavailable` while it could not
 * authenticate all existing members.
 */
function keysOf(replica: Replica, group: Group, { keys }: CallParams): { readonly keys?: Uint8Array } {
  if (!isBytes(keys) || group.machine?.activation.flagOn(flagNumbers.ground) !== true) return {}
  if (replica.ports.mustEncrypt?.() === true && group.configuration.members.some(isUnknown)) {
    throw new NitroError('Unavailable', 'the keys of some members are not in the log yet; ask again')
  }
  return { keys: Uint8Array.from(keys) }
}

/**
 * Rejects a name that is taken. Invited nodes default to their host name, which often collides; `isTaken` distinguishes
 * this from a lost data directory.
 */
function mustBeFree(configuration: Configuration, request: Founder): void {
  const { name } = request
  const member = memberByName(configuration, name)
  if (member === undefined || !isClaimed(member) || admitted(configuration, request) !== undefined) return
  const message = `another member is called ${name} already; the invite was not used`
  throw new NitroError('IdentityLost', message, { details: { name, isTaken: true } })
}

/** Throws unless a process may join without an invite. */
function mustBeReserved(replica: Replica, group: Group, request: Founder): void {
  if (replica.ports.mustEncrypt?.() === true) {
    const message = 'joining this cluster requires an invite: run "nitrostate invite" on a member'
    throw new NitroError('InviteInvalid', message, { details: { reason: 'missing' } })
  }
  if (reservedSlot(group.configuration, request) !== undefined) return
  if (group.machine === undefined) throw new NitroError('Unavailable', 'this node is repairing its state')
  if (!group.machine.auth.enabled) return
  const message = `authentication is enabled: root must first add ${request.name} as a member, or its address ${request.address}`
  throw new NitroError('PermissionDenied', message)
}

/** BFT: admits a node only if the operator has already added it with a signed change. */
function admittedBySignature({ configuration, ordering }: Group, request: Founder, proof: Uint8Array): CallValue {
  const { address, name } = request
  const member = admitted(configuration, request)
  if (member !== undefined) return { id: member.id, configuration: encodeConfiguration(configuration), proof }
  const verb = memberByName(configuration, name) === undefined ? 'add' : 'replace'
  const command =
    (ordering.operators?.length ?? 0) > 1
      ? `trust proposal create FILE --${verb} ${name}=${address}`
      : `member ${verb} ${name} ${address} --operator-key FILE`
  throw new NitroError('Unavailable', `${name} is no member yet: run "nitrostate ${command}"`)
}

function admitted(configuration: Configuration, process: Founder): Member | undefined {
  const member = memberByName(configuration, process.name)
  return member !== undefined && equalBytes(member.incarnation, process.incarnation) ? member : undefined
}

/** Whether a member's keys are not in the member table yet. */
function isUnknown(member: Member): boolean {
  return isClaimed(member) && member.keys === undefined
}
