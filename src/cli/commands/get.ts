/** `nitrostate get KEY`: reads one key. By default it prints the raw value. */
import { type Command, Option } from 'commander'
import { NitroError } from '../../../base/index.ts'
import type { Consistency } from '../../api/index.ts'
import { integer } from '../arguments.ts'
import { escapeText } from '../bytes-text.ts'
import { declareCommand } from '../command-effect.ts'
import type { CliContext } from '../context.ts'
import { printRecord, valueFor } from '../output.ts'
import { consistencyOption, addSharedOptions, withClient } from '../shared-options.ts'
import { receiptOption } from '../signing.ts'

interface Options {
  readonly rev?: number
  readonly consistency: Consistency
}

const examples = `
Examples:
  nitrostate get config/mode
  nitrostate get config/logo > logo.png    # save the exact bytes
  nitrostate get config/mode -o json       # also print revisions, version and lease`

export function getCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('get', 'reads'))
    .description('print the value of a key; exit code 3 if there is no such key')
    .argument('<key>', 'key to read')
    .addOption(
      new Option('--rev <revision>', 'print the value that the key had at this revision').argParser(integer(1)),
    )
    .addOption(consistencyOption())
    .addOption(receiptOption())
    .addHelpText('after', examples)
    .action(async (key: string, { rev, consistency }: Options, command: Command) => {
      await withClient(context, command, async ({ store }, { output, timeoutMs }) => {
        const entry = await store.get(key, { revision: rev, timeoutMs, consistency })
        if (entry === undefined) throw new NitroError('NotFound', `there is no key "${escapeText(key)}"`)
        if (output === undefined || output === 'value') return writeValue(context, entry.value)
        const { createRevision, modRevision, version, lease } = entry
        return printRecord(
          context,
          output,
          { key: entry.key, value: entry.value, createRevision, modRevision, version, lease },
          'value',
        )
      })
    })
}

/** Writes exactly the bytes. On a terminal writes text, and a newline at the end, so that the prompt is on a line of its own. */
async function writeValue(context: CliContext, value: Uint8Array): Promise<void> {
  const shown = valueFor(context, value)
  await context.stdout.write(shown)
  if (context.stdout.isTerminal && shown.at(-1) !== 10) await context.stdout.write('\n')
}
