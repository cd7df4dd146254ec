/** The ways of founding a cluster and changing its members that only Raft has, each with the reason why BFT refuses it. */
import { NitroError } from '../../base/index.ts'
import type { ErrorCode, Files } from '../../base/index.ts'
import { seedName } from '../replica/index.ts'
import { readIdentity } from '../disk/index.ts'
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

/** Throws `ProtocolMismatch` for an invite or a learner. */
export function checkJoiningBft({ invite, learner }: NodeOptions): void {
  if (invite !== undefined) throw noMachineInvites()
  if (learner === true) throw noLearners()
}

/**
 * Throws `InvalidArgument` if a node is about to found an empty cluster on disk without an operator, whose key is part of the
 * founding list and cannot be added later. A restore or a recovery goes on, and so does a founding whose list is on disk.
 */
export async function checkOperator({ operator, join = [], dataDir }: NodeOptions, files: Files): Promise<void> {
  if (operator !== undefined || join.length > 0 || dataDir === undefined) return
  // Opening an unreadable directory reports the real error.
  if (await hasBegun(files, dataDir).catch(() => true)) return
  throw new NitroError(
    'InvalidArgument',
    'a BFT cluster that is founded without an operator could never replace a member: run "nitrostate trust operator-key FILE", ' +
      'and give all founders the public key that it prints as operator (--operator KEY)',
  )
}

async function hasBegun(files: Files, dataDir: string): Promise<boolean> {
  const identity = await readIdentity(files, dataDir)
  return identity !== undefined && (identity.stage !== 'new' || (await files.list(dataDir)).includes(seedName))
}
