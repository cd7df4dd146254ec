/** Fetches the archive with the operator's command or function, and makes its newest point the seed of an empty replica. */
import { NitroError, messageOf } from '../../../../base/index.ts'
import type { ArchiveRequest, FoundingArchive, ReplicaPorts } from '../../../replica/index.ts'
import { publicKeysOf } from '../../../storage/index.ts'
import { unlessAborted } from '../../../waiting/index.ts'
import { saveSeed } from '../../restore.ts'
import { runShellCommand } from '../command.ts'
import { parseNames, timeText } from '../names.ts'
import type { BackupOptions } from '../options.ts'
import { invalid } from './archive.ts'
import { merge } from './merge.ts'

type FetchPlan = BackupOptions & { readonly environment: string; readonly timeoutMs: number }

/** What an empty place may hold. */
const ignoredNames: ReadonlySet<string> = new Set(['lost+found', '.keep'])

/** Checks the key at every start, since a mistake would otherwise show only after a loss. Throws `InvalidArgument`. */
export async function fetchedArchive(plan: FetchPlan, ports: ReplicaPorts): Promise<FoundingArchive> {
  const { encryptTo, environment, keyFile } = plan
  const publicKeys = keyFile === undefined ? [] : await publicKeysOf(ports.files, keyFile)
  if (encryptTo !== undefined && !encryptTo.some((key) => publicKeys.includes(key))) {
    const message = 'backup: to restore the archive, keyFile (--backup-key-file) must have a private key for encryptTo'
    throw new NitroError('InvalidArgument', message)
  }
  return {
    environment,
    async restore(request) {
      try {
        return await restore(plan, ports, request)
      } finally {
        await ports.files.remove(request.scratch)
      }
    },
  }
}

async function restore(plan: FetchPlan, ports: ReplicaPorts, request: ArchiveRequest): Promise<'restored' | 'empty'> {
  const { environment, keyFile } = plan
  const { clock, crypto, files, logger, random } = ports
  const { dataDir, scratch, signal, onProgress } = request
  const folder = `${scratch}/archive`
  await files.makeDirectory(folder)
  await fetchInto(folder, plan, ports, signal)
  if (!(await files.list(scratch)).includes('archive')) throw invalid('the fetch has removed its folder')
  const names = (await files.list(folder)).filter((name) => !ignoredNames.has(name))
  if (names.length === 0) {
    logger.warn({ environment }, 'the archive is empty, so the cluster begins without data')
    return 'empty'
  }
  if (parseNames(names).length === 0)
    throw invalid(`the fetch gave ${names[0]}, but no backup: it must put the shipped files directly into its folder`)
  const out = `${scratch}/merged`
  const source = { folder, keyFile, environment, files, crypto, clock, random, signal }
  const point = await merge({ ...source, out, onProgress: (share) => onProgress(share / 2) })
  for (const reason of point.warnings) logger.warn({ reason }, 'the archive has a flaw')
  await files.remove(folder)
  const { inviteAnew } = await saveSeed(
    { file: out, keyFile, dataDir, random, onProgress: (share) => onProgress((1 + share) / 2) },
    ports,
    true,
  )
  const { clusterId, revision, timeMs } = point
  logger.warn({ clusterId, revision, point: timeText(timeMs), inviteAnew }, 'restored the newest point of the archive')
  return 'restored'
}

async function fetchInto(folder: string, plan: FetchPlan, ports: ReplicaPorts, stopping: AbortSignal): Promise<void> {
  const { fetch, fetchCommand, timeoutMs } = plan
  const late = new AbortController()
  const timer = ports.scheduler.after(timeoutMs, () =>
    late.abort(new NitroError('Timeout', `fetching the archive has taken more than ${timeoutMs} ms`)),
  )
  const signal = AbortSignal.any([late.signal, stopping])
  try {
    signal.throwIfAborted()
    if (fetch !== undefined) await unlessAborted(Promise.resolve(fetch(folder, signal)), signal)
    const ended = fetchCommand === undefined ? undefined : await runShellCommand(fetchCommand, folder, signal)
    if (ended?.failure !== undefined) throw new Error(`the command ended with ${ended.failure}: ${ended.output}`)
    // A function may return early when it is aborted.
    signal.throwIfAborted()
  } catch (error) {
    signal.throwIfAborted()
    throw new NitroError('Unavailable', `the archive could not be fetched: ${messageOf(error)}`)
  } finally {
    timer.cancel()
  }
}
