/** `nitrostate snapshot revert`: puts keys back as they were at a revision, or as they are in a backup. */
import { statSync } from 'node:fs'
import { type Command, Option } from 'commander'
import { NitroError } from '../../../base/index.ts'
import { homePath } from '../../server/index.ts'
import { integer, oneOf } from '../arguments.ts'
import { declareCommand } from '../command-effect.ts'
import type { CliContext } from '../context.ts'
import { withHint } from '../failure.ts'
import { mergeFirstHint } from '../hints.ts'
import { keyFileOption } from '../key-file.ts'
import { warnOfLaterChanges } from '../later-changes.ts'
import { leasePolicies } from '../revert/compare.ts'
import type { Request } from '../revert/request.ts'
import { runRevert } from '../revert/run.ts'
import { selectionOf, type SelectionFlags } from '../revert/selection.ts'
import { addSharedOptions, withClient } from '../shared-options.ts'
import { addKeyRange } from './key-range.ts'

interface Flags extends SelectionFlags {
  readonly rev?: number
  readonly before?: number
  readonly from?: string
  readonly keyFile?: string
  readonly skipHashCheck?: true
  readonly otherCluster?: true
  readonly dryRun?: true
  readonly deleteNew?: true
  readonly onlyMissing?: true
  readonly leased: Request['leased']
  readonly workDir?: string
}

const examples = `
Deleted keys are created again, and changed keys get their old values. Newer keys stay, unless you
give --delete-new. A key that somebody changes during the run is left as it is. An interrupted run
can be repeated. Documents, streams, queues, locks and the records of apps are not keys, and are
never changed.

Examples:
  nitrostate history --prefix config/    # find the revision of the mistake
  nitrostate snapshot revert --prefix config/ --before 1207 --dry-run
  nitrostate snapshot revert --prefix config/ --before 1207
  nitrostate snapshot revert --prefix config/ --from backup.snap --only-missing`

export function revertCommand(context: CliContext): Command {
  const command = addSharedOptions(declareCommand('revert', 'changes'))
    .description('put keys back as they were at a revision or in a backup, while the cluster runs')
    .argument('[key]', 'key to put back')
    .option('--prefix <prefix>', 'put back all keys that begin with this prefix')
  return addKeyRange(command)
    .option('--all', 'put back every key of the store')
    .addOption(new Option('--rev <revision>', 'as they were at this revision').argParser(integer(1)))
    .addOption(new Option('--before <revision>', 'as they were just before this revision').argParser(integer(2)))
    .option('--from <file>', 'as they are in this backup of NitroState or etcd', homePath)
    .addOption(keyFileOption())
    .option('--skip-hash-check', 'accept a database of etcd without a checksum, such as member/snap/db')
    .option('--other-cluster', 'accept a backup of another cluster, or of etcd')
    .option('--dry-run', 'list what would change, and change nothing')
    .addOption(
      new Option('--delete-new', 'also delete the keys that were created since').conflicts(['keepNew', 'onlyMissing']),
    )
    .option('--keep-new', 'keep those keys, which is the default')
    .option('--only-missing', 'only create the keys that are missing; change and delete none')
    .addOption(
      oneOf(
        new Option(
          '--leased <policy>',
          'keys with leases: attach puts them back if the lease lives, permanent also if not',
        ),
        leasePolicies,
      ).default('skip'),
    )
    .option('--work-dir <dir>', 'directory for the temporary copy of the keys (default: ~/.cache)', homePath)
    .addHelpText('after', examples)
    .action(async (key: string | undefined, flags: Flags, self: Command) => {
      const request = requestOf(key, flags)
      if (flags.from !== undefined) await warnOfLaterChanges(context, flags.from)
      await withClient(context, self, async (client, { output = 'table', timeoutMs }) => {
        const interrupt = new AbortController()
        const stop = context.onInterrupt(() =>
          interrupt.abort(withHint(new Error('interrupted'), 'repeat the command')),
        )
        await runRevert(context, client, { ...request, output, timeoutMs, signal: interrupt.signal }).finally(stop)
      })
    })
}

/** Checks all that can be checked without a connection. Throws `InvalidArgument`, `NotFound`. */
function requestOf(key: string | undefined, flags: Flags): Omit<Request, 'output' | 'timeoutMs' | 'signal'> {
  return {
    selection: selectionOf(key, flags),
    selectionWords: selectionWords(key, flags),
    source: sourceOf(flags),
    allowsOtherCluster: flags.otherCluster === true,
    isDryRun: flags.dryRun === true,
    keepNew: flags.deleteNew !== true,
    onlyMissing: flags.onlyMissing === true,
    leased: flags.leased,
    workDir: flags.workDir,
  }
}

function sourceOf({ rev, before, from: file, keyFile, skipHashCheck, otherCluster }: Flags): Request['source'] {
  if ([rev, before, file].filter((one) => one !== undefined).length !== 1) {
    const error = new NitroError('InvalidArgument', 'give exactly one of these: --rev; --before; --from')
    throw withHint(error, '"nitrostate history --prefix PREFIX" lists the revisions that changed a range')
  }
  if (file === undefined) {
    if ((keyFile ?? skipHashCheck ?? otherCluster) === undefined) return { revision: rev ?? (before as number) - 1 }
    throw new NitroError('InvalidArgument', '--key-file, --skip-hash-check and --other-cluster need a backup: --from')
  }
  const stats = statSync(file, { throwIfNoEntry: false })
  if (stats === undefined) throw new NitroError('NotFound', `${file} does not exist`)
  if (stats.isDirectory())
    throw withHint(new NitroError('InvalidArgument', `${file} is a directory, not a file`), mergeFirstHint)
  return { file, keyFile, skipHashCheck }
}

function selectionWords(key: string | undefined, { prefix, start, end, all }: Flags): string[] {
  if (key !== undefined) return key.startsWith('-') ? ['--', key] : [key]
  if (all === true) return ['--all']
  return Object.entries({ prefix, start, end }).flatMap(([name, value]) => (value ? [`--${name}`, value] : []))
}
