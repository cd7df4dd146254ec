/**
 * `nitrostate watch [KEY] [-- COMMAND...]`: prints the events of keys as they happen, or runs a command for each event.
 */
import { type Command, Option } from 'commander'
import { NitroError } from '../../../base/index.ts'
import type { WatchBatch, WatchEvent, WatchEventType, WatchOptions } from '../../api/index.ts'
import { duration, integer, oneOf } from '../arguments.ts'
import { splitOperands } from '../child.ts'
import { declareCommand } from '../command-effect.ts'
import type { CommandLine } from '../command-table.ts'
import { note, type CliContext } from '../context.ts'
import { jsonOf, printRecord, writeText, type OutputFormat, type Row } from '../output.ts'
import { addSharedOptions, withClient } from '../shared-options.ts'
import { checkRunnable, childOf } from '../watch/child.ts'
import { readCheckpoint, writeCheckpoint } from '../watch/checkpoint.ts'
import { eventLine } from '../watch/line.ts'
import { addKeyRange, keyRange, type KeyRangeOptions } from './key-range.ts'

interface Options extends KeyRangeOptions {
  readonly prefix?: string
  readonly rev?: number
  readonly prev?: true
  readonly filter?: WatchEventType
  readonly progress?: number
  readonly limit?: number
  readonly resume?: string
  readonly keepGoing?: true
}

const examples = `
An event is a change of a key, or a message that a program sends under a key ("emit"). Without a
key, a prefix or a range, every key is watched. After a lost connection or a change of leader, the
watch continues by itself and misses nothing.

The command after "--" runs for one event at a time. It gets the new value on standard input, and
these variables: NITROSTATE_EVENT (put, delete or emit), NITROSTATE_KEY (if the key is not text:
NITROSTATE_KEY64, in base64), NITROSTATE_REVISION, NITROSTATE_VERSION, NITROSTATE_LEASE and
NITROSTATE_ENDPOINTS. If it fails, the watch ends with the same exit code, except with --keep-going.

With --resume, the file holds the last revision that was handled completely, and the next start
continues after it. Events are handled again only after a crash or a failed command.

Examples:
  nitrostate watch config/mode                                      # new changes of one key
  nitrostate watch --prefix jobs/ --rev 100                         # all changes since revision 100
  nitrostate watch --prefix config/ --resume seen -- ./reload.sh    # run a script for each event`

export function watchCommand(context: CliContext, { childWords }: CommandLine): Command {
  const command = addSharedOptions(declareCommand('watch', 'reads'))
    .description('print changes of keys as they happen, or run a command for each')
    .usage('[options] [key] [-- command...]')
    .argument('[key]', 'key to watch')
    .argument('[command...]', 'command to run for each event; without it, events are printed')
    .option('--prefix <prefix>', 'watch all keys that begin with this prefix')
  return addKeyRange(command)
    .addOption(
      new Option('--rev <revision>', 'begin with the events of this revision (default: only new events)').argParser(
        integer(1),
      ),
    )
    .option('--prev', 'also print the previous values')
    .addOption(oneOf(new Option('--filter <type>', 'only events of this type'), ['put', 'delete', 'emit']))
    .addOption(
      new Option(
        '--progress <time>',
        'after this time without events, print the revision that the watch has reached',
      ).argParser(duration),
    )
    .addOption(new Option('--limit <count>', 'stop after this many events').argParser(integer(1)))
    .option('--resume <file>', 'remember in this file what was handled, and continue after it at the next start')
    .option('--keep-going', 'continue when the command fails')
    .addHelpText('after', examples)
    .action(async (_key: string | undefined, _command: readonly string[], options: Options, self: Command) => {
      const [own, child] = splitOperands(self, childWords)
      const range = rangeOf(own, options)
      if (child.length > 0) await checkRunnable(context, child, options.keepGoing === true)
      const { resume } = options
      const checkpoint = resume === undefined ? undefined : await readCheckpoint(context, resume)
      if (checkpoint !== undefined && options.rev !== undefined) {
        throw new NitroError(
          'InvalidArgument',
          `give either --rev or --resume: the file ${resume} already says to continue after revision ${checkpoint}`,
        )
      }
      const fromRevision = checkpoint === undefined ? options.rev : checkpoint + 1
      const { prev, filter, progress: progressMs } = options
      await withClient(context, self, async ({ store }, { output = 'table', endpoints }) => {
        const interrupt = new AbortController()
        const stop = context.onInterrupt(() => interrupt.abort())
        await using watch = store.watch({ ...range, fromRevision, prev, filter, progressMs, signal: interrupt.signal })
        const run = childOf(context, child, endpoints, options.keepGoing === true)
        try {
          const after = await watch.opened
          // Written now, so that nothing is missed later, even if this run ends before the first event.
          if (resume !== undefined) await writeCheckpoint(resume, checkpoint ?? after)
          await note(context, `Watching for changes after revision ${after}. Press Ctrl-C to stop.`)
          let left = options.limit ?? Infinity
          for await (const batch of watch) {
            const events = batch.events.slice(0, left)
            for (const event of events) {
              if (run === undefined) await print(context, output, batch.revision, event)
              else await run(batch.revision, event)
            }
            if (batch.events.length === 0) await printProgress(context, output, batch)
            left -= events.length
            // A revision whose events were cut short by the limit is not recorded as handled.
            if (resume !== undefined && events.length === batch.events.length)
              await writeCheckpoint(resume, batch.revision)
            if (left <= 0) return
          }
        } catch (error) {
          // Ctrl-C may have killed the child command too. Its event then stays unhandled, but that is not reported as a
          // failure.
          if (!interrupt.signal.aborted) throw error
        } finally {
          stop()
        }
      })
    })
}

function rangeOf(own: readonly string[], options: Options): WatchOptions {
  const [key, ...more] = own
  if (more.length > 0) throw new NitroError('InvalidArgument', 'give only one key; put "--" before a command to run')
  const range = keyRange(options.prefix, options)
  if (key !== undefined && range !== undefined) {
    throw new NitroError('InvalidArgument', 'give only one of these: a key; --prefix; --start and --end')
  }
  return key === undefined ? (range ?? {}) : { key }
}

async function print(context: CliContext, output: OutputFormat, revision: number, event: WatchEvent): Promise<void> {
  if (output === 'table') return context.stdout.write(eventLine(revision, event))
  const { type, key, entry, previous } = event
  const facts = entry && { version: entry.version, lease: entry.lease, value: entry.value }
  const row: Row = {
    revision,
    type,
    key,
    ...facts,
    ...(previous && { prevRevision: previous.modRevision, prevValue: previous.value }),
  }
  if (output !== 'json') return printRecord(context, output, row, 'value')
  // An endless list can't be one JSON document, so each row is a document of its own.
  return writeText(context, `${JSON.stringify(jsonOf(row), undefined, 2)}\n`)
}

async function printProgress(context: CliContext, output: OutputFormat, { revision }: WatchBatch): Promise<void> {
  if (output === 'table') await context.stdout.write(`${revision}  progress\n`)
  else if (output !== 'value') await printRecord(context, output, { revision, type: 'progress' }, 'revision')
}
