/** Checks that a data directory is opened with the consensus protocol (Raft or BFT) that created it. */
import { NitroError } from '../../../base/index.ts'
import type { Files } from '../../../base/index.ts'
import { operatorOf } from '../members/configuration.ts'
import type { Founder } from '../members/configuration.ts'
import type { ReplicaOptions } from '../ports/options.ts'
import type { Consensus } from '../ports/protocols.ts'
import { epochsFile, votesFolder } from './vote-log-files.ts'

/**
 * The grace period that a BFT cluster adds to leases. Its log time may be stale by a second, and its members' clocks
 * differ.
 */
export const leaseGraceMs = 1_500

/** The protocol of the cluster that a data directory belongs to. */
export async function protocolOf(files: Files, dataDir: string, founders: readonly Founder[] = []): Promise<Consensus> {
  // A BFT member that has lost its votes must be reported as damaged, so the other signs count too.
  const hasBftFiles = (await files.list(dataDir)).some((name) => name === votesFolder || name === epochsFile)
  return hasBftFiles || operatorOf(founders) !== undefined ? 'bft' : 'raft'
}

/** Throws `ProtocolMismatch` if the directory belongs to a cluster with the other protocol. */
export async function checkProtocol(
  { consensus, dataDir }: ReplicaOptions,
  files: Files,
  founders: readonly Founder[] = [],
): Promise<void> {
  const found = await protocolOf(files, dataDir, founders)
  if (found === consensus) return
  const message =
    `${dataDir} belongs to a cluster that runs ${found}, not ${consensus}: start it with --consensus ${found}. ` +
    'To change the protocol, save a backup with "snapshot save", and make a new cluster of it with "snapshot restore"' +
    (found === 'raft'
      ? `. If it did run bft, it has lost its folder ${votesFolder}, and the member must be replaced`
      : '')
  throw new NitroError('ProtocolMismatch', message, { details: { found, wanted: consensus } })
}
