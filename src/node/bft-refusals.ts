/** The ways of changing members that only Raft has, each with the reason why BFT refuses it. */
import { NitroError } from '../../base/index.ts'
import type { ErrorCode } from '../../base/index.ts'
import type { NodeOptions } from './options.ts'

export function noMachineInvites(): NitroError {
  return new NitroError(
    'ProtocolMismatch',
    'a cluster that runs BFT has no invites for machines, because a Byzantine member could invite its accomplices: ' +
      'start the node with --join and --operator, and run "nitrostate member add NAME ADDRESS --operator-key FILE"',
  )
}

export function noLearners(code: ErrorCode = 'ProtocolMismatch'): NitroError {
  return new NitroError(
    code,
    'a cluster that runs BFT has no learners, because the operator signs a list of members that all vote: add the node as a voter',
  )
}

export function noAddressChanges(): NitroError {
  return new NitroError(
    'PermissionDenied',
    'the operator signs the addresses of BFT members: run "nitrostate member update NAME ADDRESS --operator-key FILE"',
  )
}

export function noMovesYet(): NitroError {
  return new NitroError(
    'UnsupportedVersion',
    'BFT members can be given other addresses once flag 12 is on: upgrade all members, and keep the new --peers until then',
    { executed: 'no' },
  )
}

/** Throws `ProtocolMismatch` for an invite or a learner. */
export function checkJoiningBft({ invite, learner }: NodeOptions): void {
  if (invite !== undefined) throw noMachineInvites()
  if (learner === true) throw noLearners()
}
