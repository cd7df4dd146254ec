/** `nitrostate auth enable|disable|status`: turns authentication on or off, or shows whether it is enabled. */
import { Command } from 'commander'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { printRecord } from '../output.ts'
import { addSharedOptions, withClient } from '../shared-options.ts'
import { keyCommands } from './auth-keys.ts'

const examples = `
Examples:
  # a user "root" with the role "root" must exist before permissions can be enabled
  nitrostate user add root < password.txt
  nitrostate user grant-role root root
  nitrostate auth enable

  # from then on, every command needs a user
  NITROSTATE_USER=root NITROSTATE_PASSWORD=... nitrostate user list

  # on BFT: review who has a key, then let no member act as a user
  nitrostate auth keys
  nitrostate auth require-signatures --operator-key op.key`

export function authCommand(context: CliContext): Command {
  const group = new Command('auth')
    .description('enable or disable permissions, and on BFT require signatures')
    .addHelpText('after', examples)
    .addCommand(switchCommand(context, 'enable', 'enable permissions: users may do only what their roles allow'))
    .addCommand(
      switchCommand(context, 'disable', 'disable permissions: everybody may do everything; users and roles are kept'),
    )
    .addCommand(statusCommand(context))
  for (const command of keyCommands(context)) group.addCommand(command)
  return group
}

function switchCommand(context: CliContext, word: 'enable' | 'disable', description: string): Command {
  return addSharedOptions(declareCommand(word, 'changes'))
    .description(description)
    .action((_options: unknown, command: Command) =>
      withClient(context, command, async ({ auth }, { timeoutMs }) => {
        await auth[word]({ timeoutMs })
        await note(context, `Permissions are ${word}d.`)
      }),
    )
}

function statusCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('status', 'reads'))
    .description('print whether permissions are enabled, and their revision')
    .action((_options: unknown, command: Command) =>
      withClient(context, command, async ({ auth }, { output, timeoutMs }) => {
        const { enabled, authRevision } = await auth.status({ timeoutMs })
        await printRecord(context, output ?? 'table', { enabled, authRevision }, 'enabled')
      }),
    )
}
