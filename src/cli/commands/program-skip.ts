/** `nitrostate program skip`: lets the cluster skip a call that its members have interrupted. */
import type { Command } from 'commander'
import { NitroError } from '../../../base/index.ts'
import { declareCommand } from '../command-effect.ts'
import { probeNodes } from './node-probe.ts'
import { note, type CliContext } from '../context.ts'
import { exitCodes, ExitWith } from '../exit-codes.ts'
import { printDone } from '../output.ts'
import { addSharedOptions, sharedOptions } from '../shared-options.ts'

const about = `
"nitrostate status" shows the entry and the position. The call changes nothing, and its caller gets
CallInterrupted. If a member had completed and answered the call, that change is lost.

Examples:
  nitrostate program skip 4711 0`

export function skipCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('skip', 'changes'))
    .description('skip an interrupted call that never ends')
    .argument('<entry>', 'index of the log entry')
    .argument('<position>', 'position of the call in that entry')
    .addHelpText('after', about)
    .action(async (entry: string, place: string, _options: unknown, command: Command) => {
      const index = wholeNumber('entry', entry)
      const position = wholeNumber('position', place)
      const ask = (cluster: boolean): ReturnType<typeof probeNodes<boolean>> =>
        probeNodes(context, command, cluster ? 'members' : 'endpoints', ({ admin }, timeoutMs) =>
          admin.skipCall(index, position, { timeoutMs }),
        )
      // On BFT several members must approve. Those that are asked at once hear of each other only afterwards.
      let probes = await ask(false)
      const isSkipped = (): boolean => probes.some(({ answer }) => answer === true)
      for (let round = 0; round < 2 && !isSkipped(); round++) probes = await ask(true)
      if (isSkipped()) {
        const { output = 'table' } = sharedOptions(context, command)
        return printDone(
          context,
          output,
          { index, position },
          `Skipped the call at position ${position} of entry ${index}.`,
        )
      }
      for (const { endpoint, error } of probes)
        await note(context, `${endpoint}: ${error || 'approved, but not skipped yet; run the command again'}`)
      throw new ExitWith(exitCodes.error)
    })
}

function wholeNumber(name: string, text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text)
  throw new NitroError('InvalidArgument', `the ${name} is ${JSON.stringify(text)}; it must be a whole number`)
}
