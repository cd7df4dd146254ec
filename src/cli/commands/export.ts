/** `nitrostate export [PREFIX]`: writes keys and values to standard output as JSON lines. */
import type { Command } from 'commander'
import type { Consistency } from '../../api/index.ts'
import { declareCommand } from '../command-effect.ts'
import { note, type CliContext } from '../context.ts'
import { dumpLine } from '../dump.ts'
import { writeText } from '../output.ts'
import { showProgress } from '../progress.ts'
import { selectionOf } from '../revert/selection.ts'
import { consistencyOption, addSharedOptions, withClient } from '../shared-options.ts'
import { allEntries, continueOption } from './all-entries.ts'
import { withoutBullmq } from './without-bullmq.ts'

interface Options {
  readonly consistency: Consistency
  readonly continueIfCompacted?: true
}

const examples = `
Each line is an object such as {"key":"a","value":"b"}. Keys and values that are not text are
written in base64, as "key64" and "value64". All lines show the same revision, unless you give
--continue-if-compacted. For a backup, use "nitrostate snapshot save", which also saves leases,
users, queues and everything else.

Examples:
  nitrostate export > all.jsonl             # all keys
  nitrostate export config/ | jq -r .key    # only the names of keys that begin with config/`

const chunkChars = 64 * 1024

export function exportCommand(context: CliContext): Command {
  return addSharedOptions(declareCommand('export', 'reads'))
    .description('write keys and values to standard output as JSON lines')
    .argument('[prefix]', 'export only keys that begin with this prefix')
    .addOption(continueOption())
    .addOption(consistencyOption())
    .addHelpText('after', examples)
    .action((prefix: string | undefined, { consistency, continueIfCompacted }: Options, command: Command) =>
      withClient(context, command, async (client, { timeoutMs }) => {
        const { store } = client
        const selection = selectionOf(undefined, prefix ? { prefix } : { all: true })
        const ranges = await withoutBullmq(context, client, selection, timeoutMs)
        const query = { consistency, timeoutMs }
        const counts = await Promise.all(ranges.map((range) => store.range({ ...range, ...query, countOnly: true })))
        const count = counts.reduce((sum, one) => sum + one.count, 0)
        // Several ranges must show one revision.
        const parts = ranges.map((range) => ({ ...range, revision: ranges.length > 1 ? counts[0]?.revision : 0 }))
        let done = 0
        const progress = context.stdout.isTerminal ? undefined : showProgress(context, 'exporting', () => done, count)
        let chunk = ''
        try {
          for await (const entry of allEntries(store, { ...query, continueIfCompacted }, parts)) {
            chunk += dumpLine(entry.key, entry.value)
            done++
            if (chunk.length < chunkChars) continue
            await writeText(context, chunk)
            chunk = ''
          }
          await writeText(context, chunk)
        } finally {
          await progress?.stop()
        }
        await note(context, `exported ${done} ${done === 1 ? 'key' : 'keys'}`)
      }),
    )
}
