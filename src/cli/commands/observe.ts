/** `nitrostate observe NAME`: prints the leader of an election, and every change of leader. */
import type { Command } from 'commander'
import type { LeaderView } from '../../api/index.ts'
import { displayBytes } from '../bytes-text.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { ExitWith, exitCodes } from '../exit-codes.ts'
import { jsonOf, printRecord, writeText, type OutputFormat, type Row } from '../output.ts'
import { addSharedOptions, withClient } from '../shared-options.ts'

const examples = `
Examples:
  nitrostate observe scheduler                    # print every leader, until Ctrl-C
  nitrostate observe scheduler --once -o value    # print only the text of the current leader`

export function observeCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('observe', 'reads'))
    .description('print the leader of an election, and each new one, until Ctrl-C')
    .argument('<name>', 'name of the election')
    .option('--once', 'print only the current leader; exit code 3 if there is none')
    .option('--namespace <namespace>', 'namespace of the name; equal names in different namespaces are independent')
    .addHelpText('after', examples)
    .action(
      (name: string, { once, namespace }: { readonly once?: true; readonly namespace?: string }, command: Command) =>
        withClient(context, command, async ({ sync }, { output = 'table', timeoutMs }) => {
          if (once === true) {
            const { holders } = await sync.inspect(name, { kind: 'leader', namespace, timeoutMs })
            if (holders[0] === undefined) {
              if (output === 'table') await note(context, 'nobody leads')
              throw new ExitWith(exitCodes.notFound)
            }
            return print(context, output, holders[0])
          }
          const interrupt = new AbortController()
          const stop = context.onInterrupt(() => interrupt.abort())
          try {
            for await (const leader of sync.observe(name, { namespace, signal: interrupt.signal })) {
              await print(context, output, leader)
            }
          } catch (error) {
            if (!interrupt.signal.aborted) throw error
          } finally {
            stop()
          }
        }),
    )
}

async function print(
  context: CliContext,
  output: OutputFormat,
  leader: Omit<LeaderView, 'text'> | undefined,
): Promise<void> {
  if (output === 'table') {
    const line =
      leader === undefined ? 'nobody leads' : `${displayBytes(leader.value)}  token ${leader.token}  ${leader.label}`
    return context.stdout.write(`${line.trimEnd()}\n`)
  }
  const row: Row =
    leader === undefined
      ? { leads: false, value: '' }
      : { leads: true, token: leader.token, value: leader.value, label: leader.label, sinceMs: leader.sinceMs }
  if (output !== 'json') return printRecord(context, output, row, 'value')
  // An endless list can't be one JSON document, so each row is a document of its own.
  return writeText(context, `${JSON.stringify(jsonOf(row), undefined, 2)}\n`)
}
