/** `nitrostate put KEY [VALUE]`: writes one key. */
import { type Command, Option } from 'commander'
import { integer, timeWithUnit } from '../arguments.ts'
import { declareCommand } from '../command-effect.ts'
import { note, readInput, type CliContext } from '../context.ts'
import { printRecord } from '../output.ts'
import { addSharedOptions, withClient } from '../shared-options.ts'
import { receiptOption } from '../signing.ts'
import { ifRevisionOption, revisionMismatch } from './if-revision.ts'

interface Options {
  readonly lease?: number
  readonly ttl?: number
  readonly prev?: true
  readonly ifRev?: number
}

const examples = `
Examples:
  nitrostate put config/mode blue
  nitrostate put seen/host-a yes --ttl 30s    # deleted after 30 seconds
  nitrostate put config/logo < logo.png       # the value is the content of a file
  date | nitrostate put last/run              # the value is the output of a command`

export function putCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('put', 'changes'))
    .description('write a key; prints the new revision of the store')
    .argument('<key>', 'key to write')
    .argument('[value]', 'value to write; if it is missing or "-", standard input is the value, byte for byte')
    .addOption(
      new Option('--lease <id>', 'attach the key to this lease, so that it is deleted when the lease ends').argParser(
        integer(1),
      ),
    )
    .addOption(
      new Option('--ttl <time>', 'delete the key after this time, such as 30s; at least 1s').argParser(timeWithUnit),
    )
    .option('--prev', 'also print the previous value')
    .addOption(ifRevisionOption(0).conflicts('prev'))
    .addOption(receiptOption())
    .addHelpText('after', examples)
    .action(async (key: string, value: string | undefined, { lease, ttl, prev, ifRev }: Options, command: Command) => {
      await withClient(context, command, async ({ store }, { output, timeoutMs }) => {
        const bytes = value === undefined || value === '-' ? await fromInput(context) : value
        if (ifRev !== undefined) {
          const result = await store.putIfRevision(key, bytes, ifRev, { lease, ttlMs: ttl, timeoutMs })
          if (!result.succeeded) throw revisionMismatch(result.entry)
          return printRecord(context, output ?? 'table', { revision: result.revision }, 'revision')
        }
        const { revision, previous } = await store.put(key, bytes, { lease, ttlMs: ttl, prev, timeoutMs })
        const before = previous && { prevRevision: previous.modRevision, prevValue: previous.value }
        await printRecord(context, output ?? 'table', { revision, ...before }, 'revision')
      })
    })
}

async function fromInput(context: CliContext): Promise<Uint8Array> {
  if (context.stdin.isTerminal) await note(context, 'Type the value, then press Ctrl-D.')
  return readInput(context.stdin)
}
