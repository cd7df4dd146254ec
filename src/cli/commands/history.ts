/** `nitrostate history KEY`: lists the stored versions of one key, or the revisions that changed a prefix, newest first. */
import { type Command, Option } from 'commander'
import { NitroError } from '../../../base/index.ts'
import type { Consistency } from '../../api/index.ts'
import { integer } from '../arguments.ts'
import { escapeText } from '../bytes-text.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { printRows, type Row } from '../output.ts'
import { rangeHistory } from '../range-history.ts'
import { consistencyOption, addSharedOptions, withClient } from '../shared-options.ts'

interface Options {
  readonly prefix?: string
  readonly deletes?: true
  readonly rev?: number
  readonly limit?: number
  readonly consistency: Consistency
}

const examples = `
Examples:
  nitrostate history config/mode
  nitrostate history config/mode --rev 100    # only what was written up to revision 100
  nitrostate history config/mode -o value     # only the values
  nitrostate history --prefix config/         # the revisions that changed keys with this prefix`

const defaultRevisions = 100

export function historyCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('history', 'reads'))
    .description('list the stored versions of a key, newest first; exit code 3 if none')
    .argument('[key]', 'key to look up')
    .option('--prefix <prefix>', 'list the revisions that changed keys with this prefix, and how many')
    .option('--deletes', 'with --prefix: only the revisions that deleted keys')
    .addOption(new Option('--rev <revision>', 'list only versions of this revision or earlier').argParser(integer(1)))
    .addOption(new Option('--limit <count>', 'print at most this many versions').argParser(integer(1, 10_000)))
    .addOption(consistencyOption())
    .addHelpText('after', examples)
    .action(async (key: string | undefined, options: Options, command: Command) => {
      const { prefix, deletes, rev, limit, consistency } = options
      if (key === undefined && prefix !== undefined) return listRevisions(context, command, prefix, options)
      if (key === undefined)
        command.error("error: missing required argument 'key'", { code: 'commander.missingArgument' })
      if (prefix !== undefined || deletes === true) {
        throw new NitroError('InvalidArgument', 'give either a key, or --prefix with or without --deletes')
      }
      await withClient(context, command, async ({ store }, { output = 'table', timeoutMs }) => {
        const history = await store.history(key, { revision: rev, limit, consistency, timeoutMs })
        if (history.versions.length === 0) {
          throw new NitroError('NotFound', `there is no history of "${escapeText(key)}"`)
        }
        // The value is the last column, so that a long value does not move other columns.
        const rows = history.versions.map(({ modRevision, version, lease, deleted, value }): Row => ({
          revision: modRevision,
          type: deleted ? 'delete' : 'put',
          version: deleted ? undefined : version,
          lease: deleted ? undefined : lease,
          value: deleted ? undefined : value,
        }))
        await printRows(context, output, rows, 'value')
      })
    })
}

function listRevisions(context: CliContext, command: Command, prefix: string, options: Options): Promise<void> {
  const { rev: revision, limit = defaultRevisions, deletes: onlyDeletes = false } = options
  return withClient(context, command, async ({ store }, { output = 'table', timeoutMs }) => {
    const { changes, more, isShort } = await rangeHistory(store, { prefix, revision, limit, onlyDeletes, timeoutMs })
    if (isShort)
      await note(context, 'Some of these keys have a short history. A prefix without them shows older revisions.')
    if (changes.length === 0) {
      const what = onlyDeletes ? 'deletion' : 'change'
      throw new NitroError('NotFound', `the history has no ${what} of a key that begins with "${escapeText(prefix)}"`)
    }
    await printRows(
      context,
      output,
      changes.map((change) => ({ ...change })),
      'revision',
    )
    if (more && options.limit === undefined)
      await note(context, 'There are older revisions: see them with --limit or --rev.')
  })
}
