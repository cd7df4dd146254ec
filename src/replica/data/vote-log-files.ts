/**
 * Creates and opens the vote log, in which a member of a BFT cluster persists its votes. It is created together with
 * the entry log, before the member takes part in consensus.
 */
import { openLog } from '../../disk/index.ts'
import type { DurableLog } from '../../disk/index.ts'
import type { ReplicaOptions } from '../ports/options.ts'
import type { ReplicaPorts } from '../ports/ports.ts'

export const votesFolder = 'votes'
/** The file with the proofs of all changes of members. */
export const epochsFile = 'epochs'

export type VoteLogPorts = Pick<ReplicaPorts, 'clock' | 'crypto' | 'files' | 'hooks' | 'metrics' | 'scheduler'>

/** The location of a vote log, and the incarnation that it belongs to. */
export interface VoteLogLocation {
  readonly dataDir: string
  readonly incarnation: Uint8Array
  /** Size of a log file. */
  readonly segmentBytes: number
}

export function voteLogLocation(
  { dataDir, sizes }: Pick<ReplicaOptions, 'dataDir' | 'sizes'>,
  { incarnation }: Pick<VoteLogLocation, 'incarnation'>,
): VoteLogLocation {
  return { dataDir, incarnation, segmentBytes: sizes.logSegmentBytes }
}

/** Opens the vote log. Throws `LogDamaged`, unless `create` is set. */
export async function openVoteLog(
  { clock, crypto, files, hooks, metrics, scheduler }: VoteLogPorts,
  { dataDir, incarnation, segmentBytes }: VoteLogLocation,
  create: boolean,
): Promise<DurableLog> {
  const directory = `${dataDir}/${votesFolder}`
  if (create) await files.makeDirectory(directory)
  const ports = { clock, crypto, files, hooks, metrics, scheduler }
  return openLog({ ...ports, directory, incarnation, create, segmentBytes })
}

/** Creates the empty vote log of a new member. */
export async function createVoteLog(ports: ReplicaPorts, location: VoteLogLocation): Promise<void> {
  const votes = await openVoteLog(ports, location, true)
  await votes.close()
}
