/** Fetches the archive with the operator's command or function, and makes its newest point the seed of an empty replica. */
import { NitroError } from '../../../../base/index.ts'
import type { ArchiveOutcome, ArchiveRequest, FoundingArchive, ReplicaPorts } from '../../../replica/index.ts'
import { publicKeysOf } from '../../../disk/index.ts'
import { revisionAbove } from '../../first-revision.ts'
import { saveSeed } from '../../restore.ts'
import { timeText } from '../names.ts'
import { Confirmation } from './confirmation.ts'
import { Download } from './download.ts'
import type { FetchPlan } from './download.ts'
import { hasOnlyUnfinishedBackups } from './first-backup.ts'
import { foundingsIn, recordFounding } from './founding.ts'
import { merge } from './merge.ts'

/** Checks the key at every start, since a mistake would otherwise show only after a loss. Throws `InvalidArgument`. */
export async function fetchedArchive(plan: FetchPlan, ports: ReplicaPorts): Promise<FoundingArchive> {
  const { encryptTo, environment, keyFile } = plan
  const publicKeys = keyFile === undefined ? [] : await publicKeysOf(ports.files, keyFile)
  if (encryptTo !== undefined && !encryptTo.some((key) => publicKeys.includes(key))) {
    const message = 'backup: to restore the archive, keyFile (--backup-key-file) must have a private key for encryptTo'
    throw new NitroError('InvalidArgument', message)
  }
  const confirmation = new Confirmation(plan, ports)
  return {
    environment,
    async recordFounding(revision, signal) {
      confirmation.ownRecords.push(await recordFounding(revision, plan, ports, signal))
    },
    async restore(request) {
      try {
        return await restore(plan, ports, confirmation, request)
      } finally {
        await ports.files.remove(request.scratch)
      }
    },
  }
}

async function restore(
  plan: FetchPlan,
  ports: ReplicaPorts,
  confirmation: Confirmation,
  request: ArchiveRequest,
): Promise<ArchiveOutcome> {
  const { environment, keyFile } = plan
  const { clock, crypto, files, logger, random } = ports
  const { dataDir, scratch, signal, onProgress } = request
  const download = new Download(plan, ports, request)
  const { folder } = download
  const { listing, leftOut } = await download.run((listed) => confirmation.observe(listed))
  const foundings = foundingsIn([...listing.records])
  const isUnfinished =
    listing.hasBackups && (await hasOnlyUnfinishedBackups(listing, { folder, keyFile, files, crypto }, leftOut))
  if (!listing.hasBackups || isUnfinished) {
    if (plan.mustExist === true) {
      const advice =
        'put its files back, or start once with foundUntil (--found-until) in place of that setting to begin without data'
      throw new NitroError(
        'NotFound',
        `the archive has no backup, and mustExist (--backup-must-exist) is set: ${advice}`,
      )
    }
    return {
      kind: 'empty',
      firstRevision: revisionAbove(foundings, clock.wallMs()),
      confirm: (confirming) => confirmation.confirm(listing, isUnfinished ? clock.wallMs() : undefined, confirming),
      report() {
        if (isUnfinished) logger.warn({}, 'an earlier cluster was lost before its first backup was complete')
        logger.info({ environment }, 'the archive is empty, so the cluster begins without data')
      },
    }
  }
  const out = `${scratch}/merged`
  const source = { folder, keyFile, environment, files, crypto, clock, random, signal, skipsCutEnd: true }
  const point = await merge({ ...source, out, leftOut, foundings, onProgress: (share) => onProgress(share / 2) })
  for (const reason of point.warnings) logger.warn({ reason }, 'the archive has a flaw')
  await files.remove(folder)
  const { inviteAnew } = await saveSeed(
    { file: out, keyFile, dataDir, random, onProgress: (share) => onProgress((1 + share) / 2) },
    ports,
    true,
  )
  const { clusterId, index, revision, timeMs } = point
  return {
    kind: 'restored',
    firstRevision: point.minRevision,
    point: { clusterId, index },
    confirm: (confirming) => confirmation.confirm(listing, timeMs, confirming),
    report() {
      logger.warn(
        { clusterId, revision, point: timeText(timeMs), inviteAnew },
        'restored the newest point of the archive',
      )
    },
  }
}
