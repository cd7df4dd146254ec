/**
 * `nitrostate run [SOURCE] [-- COMMAND...]`: deploys a folder, git repository or npm package as a service, or updates
 * it.
 */
import type { Command } from 'commander'
import { NitroError } from '../../../base/index.ts'
import { homePath } from '../../server/index.ts'
import { splitOperands } from '../child.ts'
import { declareCommand } from '../command-effect.ts'
import type { CommandLine } from '../command-table.ts'
import type { CliContext } from '../context.ts'
import { ExitWith, exitCodes } from '../exit-codes.ts'
import { announce, serviceNameParser, addNamespaceOptions } from '../namespace.ts'
import { runAtEachSave, runOnce } from '../run/deploy.ts'
import { addSettingOptions } from '../run/settings.ts'
import type { SettingFlags } from '../run/settings.ts'
import { extraWordRemedy } from '../run/mistakes.ts'
import { withDeployScope } from '../run/scope.ts'

interface RunFlags extends SettingFlags {
  readonly wait: boolean
  readonly watch?: true
  /** False with `--no-command`. */
  readonly command: boolean
}

const examples = `
The flags may also be set in nitrostate.json beside the code. What neither mentions stays as it was.

Examples:
  nitrostate run .                                      # this folder; again for each update
  nitrostate run . --watch                              # a release at each save
  nitrostate run https://example.com/shop.git#v1.2:api  # a tag, and a folder in it
  nitrostate run npm:greeter@1.2.3 --instances 3        # a package, three times
  nitrostate run . --env DATABASE_URL=config:db.url     # a variable from the settings
  nitrostate run jobs --kind worker --single -- node nightly.js`

export function runCommand(context: CliContext, { childWords }: CommandLine): Command {
  const command = declareCommand('run', 'may change')
    .description('keep code running as a service, or update it')
    .usage('[options] [source] [-- command...]')
    .argument('[source]', 'a folder, a git repository as URL#TAG, or npm:PACKAGE@VERSION (default: this folder)')
    .argument('[command...]', 'after --: what starts it (default: the "start" script, or a file such as service.ts)')
  command.option(
    '--name <name>',
    'name of the service (default: that in package.json, or of the folder)',
    serviceNameParser(command),
  )
  return addNamespaceOptions(addSettingOptions(command))
    .option('--no-command', 'forget the command of earlier releases')
    .option('--watch', 'make a release at each save, until Ctrl-C')
    .addHelpText('after', examples)
    .action(async (_source: unknown, _words: unknown, flags: RunFlags) => {
      const [[source = '.', extra], words] = splitOperands(command, childWords)
      if (extra !== undefined) {
        throw new NitroError('InvalidArgument', `"${extra}" is one word too many: ${extraWordRemedy(extra)}`)
      }
      const request = {
        source: homePath(source),
        flags,
        waits: flags.wait,
        command: words.length > 0 || !flags.command ? words : undefined,
      }
      await announce(context, command)
      // Git and npm run in process groups of their own, which Ctrl-C does not reach.
      const interrupted = new AbortController()
      const { signal } = interrupted
      const leave = context.onInterrupt(() => interrupted.abort())
      try {
        await withDeployScope(context, command, (scope) =>
          (flags.watch ? runAtEachSave : runOnce)(context, { ...scope, signal }, request),
        )
      } catch (error) {
        throw signal.aborted ? new ExitWith(exitCodes.error) : error
      } finally {
        leave()
      }
    })
}
