/** `nitrostate compact REVISION`: deletes the key history before a revision. */
import { Argument, type Command } from 'commander'
import { integer } from '../arguments.ts'
import { declareCommand } from '../command-effect.ts'
import type { CliContext } from '../context.ts'
import { printRecord } from '../output.ts'
import { addSharedOptions, withClient } from '../shared-options.ts'

const examples = `
No current value is deleted. Only reads and watches of revisions before the given one fail
afterwards. The cluster also compacts its history by itself; this command does it sooner.

Examples:
  nitrostate compact 12000    # keep the history from revision 12000 on`

export function compactCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('compact', 'changes'))
    .description('delete the history before a revision')
    .addArgument(new Argument('<revision>', 'oldest revision to keep').argParser(integer(1)))
    .addHelpText('after', examples)
    .action((compactRevision: number, _options: unknown, command: Command) =>
      withClient(context, command, async ({ store }, { output, timeoutMs }) => {
        const { revision } = await store.compact(compactRevision, { timeoutMs })
        await printRecord(context, output ?? 'table', { compactRevision, revision }, 'compactRevision')
      }),
    )
}
