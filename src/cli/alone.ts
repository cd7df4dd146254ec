/** Starts a command that runs until it is stopped, without the other commands: they are slow to load, and would stay in its memory. */
import { type Command, CommanderError } from 'commander'
import type { CliContext } from './context.ts'
import { ExitWith } from './exit-codes.ts'

const makers = new Map<string, () => Promise<(context: CliContext) => Command>>([
  ['dev', async () => (await import('./commands/dev.ts')).devCommand],
  ['server', async () => (await import('./commands/server.ts')).serverCommand],
  ['service runner', async () => (await import('./commands/service/runner.ts')).runnerCommand],
  ['gateway http', async () => (await import('./commands/gateway.ts')).httpCommand],
  ['gateway yjs', async () => (await import('./commands/gateway.ts')).yjsCommand],
])

/** Resolves with the exit code; undefined for other commands, requests for help and wrong words, which the whole program answers. */
export async function runAlone(args: readonly string[], context: CliContext): Promise<number | undefined> {
  for (const [name, load] of makers) {
    const words = name.split(' ')
    if (words.some((word, at) => args[at] !== word)) continue
    try {
      const command = (await load())(context).exitOverride()
      await command
        .configureOutput({ writeOut() {}, writeErr() {} })
        .parseAsync(args.slice(words.length), { from: 'user' })
      return 0
    } catch (error) {
      if (error instanceof CommanderError) return undefined
      if (error instanceof ExitWith) return error.exitCode
      return (await import('./program.ts')).tellFailure(error, args, context)
    }
  }
  return undefined
}
