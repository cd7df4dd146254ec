/** `nitrostate history KEY`: lists the stored versions of one key, newest first. */
import { Command, Option } from 'commander'
import { NitroError } from '../../../base/index.ts'
import type { Consistency } from '../../api/index.ts'
import { integer } from '../arguments.ts'
import { escapeText } from '../bytes-text.ts'
import { note, type CliContext } from '../context.ts'
import { printRows, type Row } from '../output.ts'
import { consistencyOption, addSharedOptions, withClient } from '../shared-options.ts'

interface Options {
  readonly rev?: number
  readonly limit?: number
  readonly consistency: Consistency
}

const examples = `
Examples:
  nitrostate history config/mode
  nitrostate history config/mode --rev 100    # only what was written up to revision 100
  nitrostate history config/mode -o value     # only the values`

export function historyCommand(context: CliContext): Command {
  return addSharedOptions(new Command('history'))
    .description('list the stored versions of a key, newest first; exit code 3 if none')
    .argument('<key>', 'key to look up')
    .addOption(new Option('--rev <revision>', 'list only versions of this revision or earlier').argParser(integer(1)))
    .addOption(new Option('--limit <count>', 'print at most this many versions').argParser(integer(1, 10_000)))
    .addOption(consistencyOption())
    .addHelpText('after', examples)
    .action(async (key: string, { rev, limit, consistency }: Options, command: Command) => {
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
        if (history.more && limit === undefined)
          await note(context, 'There are older versions: see them with --limit or --rev.')
      })
    })
}
