/** `server` without the other commands, which take as long to load as the engine does. */
import { CommanderError } from 'commander'
import { serverCommand } from './commands/server.ts'
import type { CliContext } from './context.ts'
import { ExitWith } from './exit-codes.ts'

/** Resolves with the exit code; undefined if the words ask for help or are wrong, which the whole program answers. */
export async function serveAlone(args: readonly string[], context: CliContext): Promise<number | undefined> {
  try {
    const command = serverCommand(context)
      .exitOverride()
      .configureOutput({ writeOut() {}, writeErr() {} })
    await command.parseAsync(args.slice(1), { from: 'user' })
    return 0
  } catch (error) {
    if (error instanceof CommanderError) return undefined
    if (error instanceof ExitWith) return error.exitCode
    return (await import('./program.ts')).tellFailure(error, args, context)
  }
}
