/** `service runner` and `gateway http` without the other commands, which hold the whole engine and would stay in their memory. */
import { CommanderError } from 'commander'
import { httpCommand } from '../commands/gateway.ts'
import { runnerCommand } from '../commands/service/runner.ts'
import type { CliContext } from '../context.ts'

/** Resolves with the exit code; undefined if the words ask for help or are wrong, which the whole program answers. */
export async function runAlone(
  [group, , ...words]: readonly string[],
  context: CliContext,
): Promise<number | undefined> {
  const quiet = { writeOut() {}, writeErr() {} }
  try {
    const command = group === 'gateway' ? httpCommand(context) : runnerCommand(context)
    await command.exitOverride().configureOutput(quiet).parseAsync(words, { from: 'user' })
    return 0
  } catch (error) {
    if (error instanceof CommanderError) return undefined
    const { errorText, exitCodeFor } = await import('../exit-codes.ts')
    await context.stderr.write(errorText(error, context.invocation))
    return exitCodeFor(error)
  }
}
