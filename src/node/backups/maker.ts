/** Makes one scheduled backup on this member: saves and verifies the file, ships it, and prunes the folder. */
import { NitroError, messageOf } from '../../../base/index.ts'
import type { Crypto, Files, Logger } from '../../../base/index.ts'
import type { FlushSubscriber } from '../../replica/index.ts'
import { saveBackup } from '../../disk/index.ts'
import type { DiskSpace } from '../../disk/index.ts'
import { onAbort, unlessAborted } from '../../waiting/index.ts'
import type { RunCommand } from './command.ts'
import { BackupFolder } from './folder.ts'
import type { BackupPlan } from './options.ts'

export interface MakerParts {
  readonly plan: BackupPlan
  readonly files: Files
  readonly crypto: Crypto
  readonly logger: Logger
  readonly runCommand: RunCommand
  /** The disk of the member's data directory. */
  readonly dataDisk: Pick<DiskSpace, 'totalBytes' | 'spareBytes' | 'refresh'>
  /** The member's state, with the cluster secret if there are public keys. */
  readonly snapshot: (
    secretFor: readonly string[] | undefined,
    subscriber?: FlushSubscriber,
  ) => AsyncGenerator<Uint8Array>
}

type ShipParts = Pick<MakerParts, 'runCommand' | 'logger'> & { readonly plan: Pick<BackupPlan, 'ship' | 'command'> }

/** A chain of changes, as the maker of its base sees it. */
export interface NewChain {
  readonly id: string
  readonly subscriber: FlushSubscriber
  /** Ships the base, in its place among the chain's files. */
  readonly ship: (base: string) => Promise<void>
}

/** The shipping command or function has failed. The message has none of its output, which may hold credentials. */
export class CommandFailed extends Error {}

/** The free room is measured again after this many bytes. */
const roomStepBytes = 4 << 20

/** Returns the name of the file. Throws {@link CommandFailed}, `signal.reason`, and the errors of the disk and the snapshot. */
export async function makeBackup(
  parts: MakerParts,
  clusterId: string,
  timeMs: number,
  signal: AbortSignal,
  chain?: NewChain,
): Promise<string> {
  const { plan, files, crypto, logger } = parts
  const { encryptTo } = plan
  const folder = new BackupFolder(files, plan.dir, clusterId)
  const name = folder.nameFor(timeMs, encryptTo !== undefined, chain?.id)
  const file = folder.pathOf(name)
  const warn = (error: unknown): void => logger.warn({ reason: messageOf(error) }, 'old backups were not removed')
  await folder.prepare()
  const chunks = chunksOf(parts, signal, chain?.subscriber)
  const { revision, bytes } = await saveBackup(files, file, chunks, { encryptTo, crypto, signal })
  try {
    await (chain === undefined ? ship(parts, file, signal) : chain.ship(file))
  } catch (error) {
    await folder.markUnshipped(name).catch(warn)
    throw error
  }
  logger.info({ file, revision, bytes }, 'a backup was made')
  await folder.prune(name, plan).catch(warn)
  return name
}

/** Throws {@link CommandFailed} and `signal.reason`. */
export async function ship({ plan, runCommand, logger }: ShipParts, file: string, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted()
  try {
    if (plan.ship !== undefined) await unlessAborted(Promise.resolve(plan.ship(file, signal)), signal)
  } catch (error) {
    signal.throwIfAborted()
    logger.warn({ file, reason: messageOf(error) }, 'the function that ships backups has failed')
    throw new CommandFailed('the function ship has failed')
  }
  if (plan.command === undefined) return
  const { failure, output } = await runCommand(plan.command, file, signal)
  if (failure === undefined) return
  logger.warn({ file, failure, output }, 'the backup command has failed')
  throw new CommandFailed(`the command ended with ${failure}`)
}

async function* chunksOf(
  parts: MakerParts,
  signal: AbortSignal,
  subscriber?: FlushSubscriber,
): AsyncIterable<Uint8Array> {
  const chunks = parts.snapshot(parts.plan.encryptTo, subscriber)
  // A write that hangs must not keep the frozen state, which holds room on the member's disk.
  const detach = onAbort(signal, () => void chunks.return(undefined).catch(() => undefined))
  try {
    let uncheckedBytes = Infinity
    for await (const chunk of chunks) {
      if (uncheckedBytes >= roomStepBytes) {
        await checkRoom(parts)
        uncheckedBytes = 0
      }
      signal.throwIfAborted()
      uncheckedBytes += chunk.length
      yield chunk
    }
    signal.throwIfAborted()
  } finally {
    detach()
  }
}

/** Throws `DiskFull` before a backup makes the member short of space. A disk of the same size is taken for the same disk. */
export async function checkRoom({ files, plan, dataDisk }: MakerParts, bytes: number = roomStepBytes): Promise<void> {
  const space = await files.space?.(plan.dir)
  if (space?.totalBytes !== dataDisk.totalBytes) return
  await dataDisk.refresh()
  if (dataDisk.spareBytes >= bytes + roomStepBytes) return
  throw new NitroError(
    'DiskFull',
    `${plan.dir} is on the disk of the data directory, which needs the room that is left`,
  )
}
