/**
 * Builds the command tree of `nitrostate` and runs a command line. This is the only place that turns thrown errors into
 * a message and an exit code.
 */
import { Command, CommanderError } from 'commander'
import { version } from '../server/index.ts'
import { escapeText } from './bytes-text.ts'
import { isMutating } from './mutating-commands.ts'
import { wordsAfterDashes } from './child.ts'
import { authCommand } from './commands/auth.ts'
import { benchCommand } from './commands/bench.ts'
import { callCommand } from './commands/call.ts'
import { compactCommand } from './commands/compact.ts'
import { completeCommand, completionCommand } from './commands/completion.ts'
import { clusterConfigCommand, withDefaultVerb } from './commands/config.ts'
import { delCommand } from './commands/del.ts'
import { devCommand } from './commands/dev.ts'
import { docCommand } from './commands/doc.ts'
import { drawCommand } from './commands/draw.ts'
import { envCommand } from './commands/env.ts'
import { exportCommand } from './commands/export.ts'
import { gatewayCommand } from './commands/gateway.ts'
import { getCommand } from './commands/get.ts'
import { hashCommand } from './commands/hash.ts'
import { healthCommand } from './commands/health.ts'
import { historyCommand } from './commands/history.ts'
import { importCommand } from './commands/import.ts'
import { inviteCommand } from './commands/invite.ts'
import { leaseCommand } from './commands/lease.ts'
import { electCommand, lockCommand } from './commands/lock.ts'
import { locksCommand } from './commands/locks.ts'
import { loginCommand } from './commands/login.ts'
import { logsCommand } from './commands/logs.ts'
import { memberCommand } from './commands/member.ts'
import { meshCommand } from './commands/mesh.ts'
import { newCommand } from './commands/new.ts'
import { observeCommand } from './commands/observe.ts'
import { programCommand } from './commands/program.ts'
import { putCommand } from './commands/put.ts'
import { rangeCommand } from './commands/range.ts'
import { roleCommand } from './commands/role.ts'
import { runCommand } from './commands/run.ts'
import { serverCommand } from './commands/server.ts'
import { serviceCommand } from './commands/service/group.ts'
import { servicesCommand } from './commands/services.ts'
import { snapshotCommand } from './commands/snapshot.ts'
import { statusCommand } from './commands/status.ts'
import { transferCommand } from './commands/transfer.ts'
import { trustCommand } from './commands/trust.ts'
import { txnCommand } from './commands/txn.ts'
import { userCommand } from './commands/user.ts'
import { watchCommand } from './commands/watch.ts'
import type { CliContext } from './context.ts'
import { exitCodeFor, exitCodes, ExitWith } from './exit-codes.ts'
import { layOutHelp } from './help.ts'
import { failureText, withoutGuess } from './usage-errors.ts'
import { announce } from './namespace.ts'
import { commandOf, leadingOptions, withOptionsBehind } from './command-path.ts'
import { expandServiceShorthand } from './service-shorthand.ts'
import { loadCredentials, refuseUnusedOptions, rootNames, addSharedOptions } from './shared-options.ts'

/** Makes the whole command tree, for a command line whose last `childWords` words follow `--`. */
export function buildProgram(context: CliContext, childWords: number): Command {
  const root = new Command('nitrostate')
    .description('Keys, locks, documents and services on a cluster that survives crashes.')
    .version(version, '-V, --version', 'print the version')
  addSharedOptions(root, rootNames)
    .hook('preAction', refuseUnusedOptions)
    .hook('preAction', (_root, command) => loadCredentials(context, command))
    .hook('preAction', (_root, command) => (isMutating(command) ? announce(context, command) : undefined))
  // In the order in which a new user needs them.
  const groups: readonly (readonly [heading: string, commands: readonly Command[]])[] = [
    [
      'Cluster:',
      [
        devCommand(context),
        serverCommand(context),
        statusCommand(context),
        healthCommand(context),
        clusterConfigCommand(context),
        memberCommand(context),
        transferCommand(context),
        hashCommand(context),
        benchCommand(context),
      ],
    ],
    [
      'Keys:',
      [
        putCommand(context),
        getCommand(context),
        delCommand(context),
        rangeCommand(context),
        watchCommand(context, childWords),
        txnCommand(context),
        leaseCommand(context),
        historyCommand(context),
        compactCommand(context),
        programCommand(context),
      ],
    ],
    [
      'Locks:',
      [
        lockCommand(context, childWords),
        electCommand(context, childWords),
        observeCommand(context),
        locksCommand(context),
      ],
    ],
    [
      'Services:',
      [
        newCommand(context, root),
        runCommand(context, childWords),
        servicesCommand(context),
        callCommand(context),
        logsCommand(context),
        serviceCommand(context),
        gatewayCommand(context),
      ],
    ],
    ['Documents:', [docCommand(context), meshCommand(context)]],
    ['Draws:', [drawCommand(context)]],
    [
      'Access:',
      [
        inviteCommand(context),
        loginCommand(context),
        envCommand(context),
        trustCommand(context),
        authCommand(context),
        userCommand(context),
        roleCommand(context),
      ],
    ],
    ['Backup:', [snapshotCommand(context), exportCommand(context), importCommand(context)]],
    ['Other:', [completionCommand(context, root), helpCommand()]],
  ]
  for (const [heading, commands] of groups) {
    for (const command of commands) root.addCommand(command.helpGroup(heading))
  }
  root.addCommand(completeCommand(context, root), { hidden: true })
  root.helpCommand(false)
  return root
}

/** Only for the list of commands: `help` is replaced by `--help` before the command line is parsed. */
function helpCommand(): Command {
  return new Command('help')
    .description('print help for a command')
    .argument('[command...]', 'the command')
    .option('--all', 'list every command, the shared options and the exit codes')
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

/** Runs one command line and resolves with the exit code; never rejects. */
export async function runCli(typed: readonly string[], context: CliContext): Promise<number> {
  const root = buildProgram(context, wordsAfterDashes(typed))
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
