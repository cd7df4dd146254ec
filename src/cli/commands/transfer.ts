/** `nitrostate transfer [NAME]`: transfers the cluster's leadership to another member. */
import type { Command } from 'commander'
import { declareCommand } from '../command-effect.ts'
import type { CliContext } from '../context.ts'
import { printRecord } from '../output.ts'
import { addSharedOptions, withClient } from '../shared-options.ts'

const examples = `
Examples:
  nitrostate transfer n2    # make n2 the leader
  nitrostate transfer       # make the member with the most complete log the leader`

export function transferCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('transfer', 'changes'))
    .description('make another member the leader; prints its name')
    .argument('[name]', 'name of the new leader (default: the member with the most complete log)')
    .addHelpText('after', examples)
    .action((name: string | undefined, _options: unknown, command: Command) =>
      withClient(context, command, async ({ admin }, { output, timeoutMs }) => {
        const leader = await admin.transferLeadership(name, { timeoutMs })
        await printRecord(context, output ?? 'table', { leader }, 'leader')
      }),
    )
}
