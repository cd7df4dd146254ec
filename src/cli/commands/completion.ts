/** `nitrostate completion SHELL`: prints a shell script for tab completion of commands, flags and their values. */
import { Argument, Command } from 'commander'
import { oneOf } from '../arguments.ts'
import { declareCommand } from '../command-effect.ts'
import { lookUpCompletions } from '../completion/lookup.ts'
import { scripts, type CommandCompletions } from '../completion/scripts.ts'
import type { CommandLine } from '../command-table.ts'
import type { CliContext } from '../context.ts'
import { addCallOptions } from '../service-shorthand.ts'

const examples = `
Examples:
  source <(nitrostate completion bash)    # add this line to ~/.bashrc
  source <(nitrostate completion zsh)     # add this line to ~/.zshrc
  nitrostate completion fish | source     # add this line to ~/.config/fish/config.fish`

/**
 * Command paths that may be followed by the name of a service, a program or an environment, which is looked up at
 * completion time.
 */
const dynamicPaths =
  /^(|\/(call|logs|services)|\/service\/(update|start|stop|remove|config\/\w+)|\/env\/(use|remove)|\/program\/(call|rollback|remove))$/

export function completionCommand(context: CliContext, { root }: CommandLine): Command {
  return declareCommand('completion', 'standalone')
    .description('print a script that makes a shell complete commands, services and options')
    .addArgument(oneOf(new Argument('<shell>', 'your shell'), Object.keys(scripts)))
    .addHelpText('after', examples)
    .action((shell: keyof typeof scripts) => {
      const leading = addCallOptions(new Command()).options.flatMap(({ short, long }) =>
        [short ?? [], long ?? []].flat(),
      )
      return context.stdout.write(scripts[shell]({ commands: [...completionsOf(root, '')], leading }))
    })
}

/** The hidden command that the completion scripts run to look up names. */
export function completeCommand(context: CliContext, { root }: CommandLine): Command {
  return declareCommand('__complete', 'standalone')
    .argument('[words...]')
    .action(async (typed: readonly string[]) => {
      await context.stdout.write((await lookUpCompletions(context, root, typed)).map((word) => `${word}\n`).join(''))
    })
}

function* completionsOf(command: Command, path: string): Generator<CommandCompletions, void, undefined> {
  const visible = command.createHelp()
  const commands = visible.visibleCommands(command)
  const options = visible.visibleOptions(command)
  yield {
    path,
    // The flags of `call` depend on whether the endpoint has been entered yet, so none are listed statically.
    words: path === '/call' ? [] : [...commands.map((one) => one.name()), ...options.flatMap(({ long }) => long ?? [])],
    choices: options.flatMap(({ short, long, argChoices }) =>
      argChoices === undefined ? [] : [[[short, long].filter((flag) => flag !== undefined), argChoices] as const],
    ),
    isDynamic: dynamicPaths.test(path),
  }
  for (const one of command.commands) if (commands.includes(one)) yield* completionsOf(one, `${path}/${one.name()}`)
}
