/** Lists all mutants: the deliberate bugs that the simulator's checkers or the tests must catch. */
import { access } from './access.ts'
import { application } from './application.ts'
import { channels } from './channels.ts'
import { clientChecks } from './client-checks.ts'
import { cosigned } from './cosigned.ts'
import { disk } from './disk.ts'
import { divergence } from './divergence.ts'
import { documentParts } from './document-parts.ts'
import { documents } from './documents.ts'
import { bftDraws } from './bft-draws.ts'
import { draws } from './draws.ts'
import { elections } from './elections.ts'
import { fuel } from './fuel.ts'
import { frameChecks } from './frame-checks.ts'
import { gray } from './gray.ts'
import { growing } from './growing.ts'
import { holders } from './holders.ts'
import { bft } from './bft.ts'
import { jobs } from './jobs.ts'
import { keyChecks } from './key-checks.ts'
import { keyProofs } from './key-proofs.ts'
import { locks } from './locks.ts'
import { machine } from './machine.ts'
import { meeting, testedMeeting } from './meeting.ts'
import { members } from './members.ts'
import { mesh } from './mesh.ts'
import { modules } from './modules.ts'
import type { Mutant, TestedMutant } from './mutant.ts'
import { proofChecks } from './proof-checks.ts'
import { allowance, testedAllowance } from './allowance.ts'
import { queues } from './queues.ts'
import { readLeases, testedReadLeases } from './read-leases.ts'
import { reads } from './reads.ts'
import { leases } from './leases.ts'
import { receipts } from './receipts.ts'
import { replay } from './replay.ts'
import { foundingPermission, testedFoundingPermission } from './permission.ts'
import { replicas } from './replicas.ts'
import { replication } from './replication.ts'
import { baseline } from './baseline.ts'
import { deferredFlags } from './deferred-flags.ts'
import { firstUses } from './first-use.ts'
import { downtime } from './downtime.ts'
import { reclaiming } from './reclaiming.ts'
import { reservedAndUnsigned } from './reserved-and-unsigned.ts'
import { backups } from './backups.ts'
import { restoredCredentials } from './restored-credentials.ts'
import { revisions } from './revisions.ts'
import { runners } from './runners.ts'
import { scrubbing } from './scrubbing.ts'
import { stopping } from './stopping.ts'
import { services } from './services.ts'
import { shortHistory, testedShortHistory } from './short-history.ts'
import { signedCommands } from './signed-commands.ts'
import { stateTransfer } from './state-transfer.ts'
import { streams } from './streams.ts'
import { trust } from './trust.ts'
import { twoMessageReads } from './two-message-reads.ts'
import { wakeUps } from './wake-ups.ts'
import { watches } from './watches.ts'

/** In the order of the table. */
export const mutants: readonly Mutant[] = [
  ...elections,
  ...replication,
  ...members,
  ...disk,
  ...scrubbing,
  ...reads,
  ...readLeases,
  ...machine,
  ...replay,
  ...revisions,
  ...shortHistory,
  ...leases,
  ...watches,
  ...locks,
  ...holders,
  ...trust,
  ...access,
  ...keyProofs,
  ...services,
  ...streams,
  ...queues,
  ...allowance,
  ...documents,
  ...documentParts,
  ...cosigned,
  ...runners,
  ...jobs,
  ...draws,
  ...bftDraws,
  ...modules,
  ...mesh,
  ...fuel,
  ...bft,
  ...receipts,
  ...signedCommands,
  ...stateTransfer,
  ...divergence,
  ...meeting,
  ...gray,
  ...replicas,
  ...foundingPermission,
  ...application,
]

export const testedMutants: readonly TestedMutant[] = [
  ...frameChecks,
  ...keyChecks,
  ...proofChecks,
  ...clientChecks,
  ...reservedAndUnsigned,
  ...reclaiming,
  ...testedAllowance,
  ...testedShortHistory,
  ...baseline,
  ...deferredFlags,
  ...firstUses,
  ...downtime,
  ...restoredCredentials,
  ...backups,
  ...stopping,
  ...growing,
  ...testedFoundingPermission,
  ...twoMessageReads,
  ...testedReadLeases,
  ...wakeUps,
  ...testedMeeting,
  ...channels,
]
