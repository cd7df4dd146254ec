/**
 * Builds the command tree of `nitrostate` and runs a command line. This is the only place that turns thrown errors into
 * a message and an exit code.
 */
import { Command, CommanderError } from 'commander'
import { version } from '../../base/index.ts'
import { escapeText } from './bytes-text.ts'
import { effectOf } from './command-effect.ts'
import { wordsAfterDashes } from './child.ts'
import { commandTable, hiddenHeading } from './command-table.ts'
import type { CliContext } from './context.ts'
import { exitCodeFor, exitCodes, ExitWith } from './exit-codes.ts'
import { layOutHelp } from './help.ts'
import { failureText, withoutGuess } from './usage-errors.ts'
import { announce } from './namespace.ts'
import { commandOf, leadingOptions, withDefaultVerb, withOptionsBehind } from './command-path.ts'
import { expandServiceShorthand, sharedWord } from './service-shorthand.ts'
import { loadCredentials, refuseUnusedOptions, rootNames, addSharedOptions } from './shared-options.ts'

/**
 * Makes the command tree, for a command line whose last `childWords` words follow `--`. A command that is not needed has
 * only its name and heading, which is enough for the first page of the help and for suggestions.
 */
export async function buildProgram(
  context: CliContext,
  childWords: number,
  isNeeded: (name: string) => boolean,
): Promise<Command> {
  const root = new Command('nitrostate')
    .description('Keys, locks, documents and services on a cluster that survives crashes.')
    .version(version, '-V, --version', 'print the version')
  addSharedOptions(root, rootNames)
    .hook('preAction', refuseUnusedOptions)
    .hook('preAction', (_root, command) => loadCredentials(context, command))
    .hook('preAction', (_root, command) => (effectOf(command) === 'changes' ? announce(context, command) : undefined))
  for (const [heading, commands] of Object.entries(commandTable)) {
    for (const [name, load] of Object.entries(commands)) {
      const command = isNeeded(name) ? (await load())(context, { root, childWords }) : new Command(name)
      root.addCommand(command.helpGroup(heading), { hidden: heading === hiddenHeading })
    }
  }
  root.helpCommand(false)
  return root
}

/** Whether a command line may run or describe the command of this name. */
function isNeededBy(args: readonly string[], name: string): boolean {
  const at = leadingOptions(args).flat().length
  const first = args[at]
  // An option that takes no value leaves the command among the leading words.
  if (args.slice(0, at + 1).includes(name) || first === 'completion' || first === '__complete') return true
  if (first === undefined) return args.includes('--all')
  if (first === 'help') return isNeededBy(args.slice(at + 1), name)
  // Any other word may be a service, or a subcommand of `service`, for which there is a hint.
  const isCommand =
    first !== sharedWord && Object.values(commandTable).some((commands) => Object.hasOwn(commands, first))
  return !isCommand && (name === 'call' || name === 'service')
}

/** Turns `help member add` into `member add --help`. An unknown command gets no `--help`, so that the answer says that it is unknown. */
function withoutHelp(args: readonly string[], root: Command): readonly string[] {
  const [first, ...words] = args
  if (first !== 'help') return args
  let command: Command | undefined = root
  for (const [at, word] of words.entries()) {
    if (command.commands.length === 0) break
    command = command.commands.find((one) => one.name() === word)
    if (command === undefined) return words.slice(0, at + 1)
  }
  return [...words, '--help']
}

/** Prints why a command line failed, and resolves with the exit code. */
async function handleFailure(
  error: unknown,
  args: readonly string[],
  context: CliContext,
  root: Command,
): Promise<number> {
  const isUsage = error instanceof CommanderError
  if (isUsage && error.exitCode === 0) return exitCodes.ok
  if (!(error instanceof ExitWith)) await context.stderr.write(failureText(args, root, error, context.invocation))
  return isUsage ? exitCodes.usage : exitCodeFor(error)
}

/** Runs one command line and resolves with the exit code. Rejects only if the code of the command cannot be loaded. */
export async function runCli(typed: readonly string[], context: CliContext): Promise<number> {
  const root = await buildProgram(context, wordsAfterDashes(typed), (name) => isNeededBy(typed, name))
  // An alias may put shared options before every command, and help has no use for them.
  const given = commandOf(typed, root).name() === 'help' ? typed.slice(leadingOptions(typed).flat().length) : typed
  const wantsAll = ['help --all', '--help --all', '-h --all', '--all --help'].includes(given.join(' '))
  const { args: named, remark = '' } = await expandServiceShorthand(
    wantsAll ? ['--help'] : withoutHelp(given, root),
    root,
    context,
  )
  const args = withOptionsBehind(withDefaultVerb(named, root), root)
  const pending: Promise<void>[] = []
  forEachCommand(root, (command) => {
    layOutHelp(command, wantsAll)
    command
      .exitOverride()
      .showSuggestionAfterError()
      .configureOutput({
        writeOut: (text) => void pending.push(context.stdout.write(text)),
        writeErr: (text) => void pending.push(context.stderr.write(text)),
        outputError: (text, write) => write(withoutGuess(text, args).split('\n').map(escapeText).join('\n')),
        getOutHasColors: () => false,
        getErrHasColors: () => false,
      })
  })
  try {
    await root.parseAsync(args, { from: 'user' })
    return exitCodes.ok
  } catch (error) {
    return await handleFailure(error, args, context, root)
  } finally {
    await Promise.all(pending)
    if (remark !== '') await context.stderr.write(remark)
  }
}

/** Calls `visit` for a command and everything below it. */
function forEachCommand(command: Command, visit: (command: Command) => void): void {
  visit(command)
  for (const child of command.commands) forEachCommand(child, visit)
}
