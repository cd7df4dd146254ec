/**
 * Keeps revisions, and so fencing tokens, rising from one cluster of an archive to the next, even if clocks are wrong.
 *
 * A cluster may be lost before its first backup is shipped. So a record of its first revision is shipped before it is founded:
 * `founding-REVISION-TIME-RANDOM.txt`, with the time in milliseconds. Only the name is read, and it has no part in the choice of a
 * chain. A record that is cut, arrives late or is followed by no cluster can therefore only raise later revisions.
 */
import { NitroError, hex, messageOf, replaceFile, utf8 } from '../../../../base/index.ts'
import type { ReplicaPorts } from '../../../replica/index.ts'
import { inTime } from '../../../waiting/index.ts'
import { boundedTime } from '../../first-revision.ts'
import type { KnownRevision } from '../../first-revision.ts'
import { runShellCommand } from '../command.ts'
import { ship } from '../maker.ts'
import type { BackupPlan } from '../options.ts'

/** It also matches the temporary names that an interrupted upload leaves. */
const recordPattern = /^\.?founding-(\d{1,16})-(\d{1,16})-[\da-f]{8}\.txt/
const shipMs = 60_000

/** Leaves out the names of all other files. */
export function foundingsIn(names: readonly string[]): KnownRevision[] {
  return names.flatMap((name) => {
    const match = recordPattern.exec(name)
    return match === null ? [] : { revision: Number(match[1]), timeMs: Number(match[2]) }
  })
}

/** Returns the name of the record. It stays in `dir`, which is the archive of replicas that ship nothing. Throws `Unavailable`. */
export async function recordFounding(
  revision: number,
  plan: Pick<BackupPlan, 'dir' | 'command' | 'ship'>,
  { clock, files, logger, random, scheduler }: ReplicaPorts,
  signal: AbortSignal,
): Promise<string> {
  const name = `founding-${revision}-${boundedTime(clock.wallMs())}-${hex(random.bytes(4))}.txt`
  const path = `${plan.dir}/${name}`
  const failed = new AbortController()
  const save = async (): Promise<void> => {
    await files.makeDirectory(plan.dir)
    await replaceFile(files, plan.dir, name, utf8('The name of this file keeps fencing tokens rising.\n'))
    await ship({ plan, logger, runCommand: runShellCommand }, path, failed.signal)
  }
  signal.throwIfAborted()
  try {
    await inTime(scheduler, shipMs, save(), signal, () => new Error(`it has taken more than ${shipMs} ms`))
    return name
  } catch (error) {
    failed.abort(error)
    // The folder may be on a disk that hangs.
    for (const file of [path, `${path}.tmp`]) void files.remove(file).catch(() => undefined)
    const message = `${path} keeps fencing tokens rising, and must be saved and shipped first: ${messageOf(error)}`
    throw new NitroError('Unavailable', message)
  }
}
