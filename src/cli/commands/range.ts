/** `nitrostate range [PREFIX]`: lists or counts the keys in a range. */
import { type Command, Option } from 'commander'
import { NitroError } from '../../../base/index.ts'
import type { Consistency, Entry, RangeOptions, RangeOrder } from '../../api/index.ts'
import type { Client } from '../../client/index.ts'
import { integer, oneOf } from '../arguments.ts'
import { declareCommand } from '../command-effect.ts'
import type { CliContext } from '../context.ts'
import { printListing, tableRows } from '../listing.ts'
import { printRecord, type OutputFormat, type Row } from '../output.ts'
import { consistencyOption, addSharedOptions, withClient } from '../shared-options.ts'
import { allEntries, continueOption } from './all-entries.ts'
import { addKeyRange, keyRange, type KeyRangeOptions } from './key-range.ts'

interface Options extends KeyRangeOptions {
  readonly prefix?: string
  readonly limit?: number
  readonly reverse?: true
  readonly keysOnly?: true
  readonly count?: true
  readonly rev?: number
  readonly sort?: RangeOrder
  readonly minMod?: number
  readonly maxMod?: number
  readonly minCreate?: number
  readonly maxCreate?: number
  readonly continueIfCompacted?: true
  readonly consistency: Consistency
}

const orders: readonly RangeOrder[] = ['key', 'version', 'create', 'mod', 'value']

const examples = `
Without --limit, a table ends after ${tableRows} keys; the other output formats print all keys. With
--sort by anything but the key, the range may hold up to 64 MiB.

Examples:
  nitrostate range config/                                  # all keys that begin with config/
  nitrostate range --start a --end b --keys-only            # keys from a up to b, without b
  nitrostate range config/ --rev 100                        # keys and values of revision 100
  nitrostate range jobs/ --sort mod --reverse --limit 10    # the ten keys that changed last
  nitrostate range users/ --count -o value                  # only the number of keys
  nitrostate range -o jsonl | jq .value                     # all values, for other programs`

export function rangeCommand(context: CliContext): Command {
  const command = addSharedOptions(declareCommand('range', 'reads'))
    .description('list keys and their values: all, or those with a prefix or in a range')
    .argument('[prefix]', 'list only keys that begin with this prefix')
    .option('--prefix <prefix>', 'the same as the argument')
  return addKeyRange(command)
    .addOption(new Option('--limit <count>', 'print at most this many keys').argParser(integer(1)))
    .option('--reverse', 'reverse the order')
    .option('--keys-only', 'print no values')
    .option('--count', 'print only the number of keys')
    .addOption(new Option('--rev <revision>', 'list the keys and values of this revision').argParser(integer(1)))
    .addOption(
      oneOf(
        new Option(
          '--sort <order>',
          'order by this (default: key); "create" and "mod" are the revisions of the first and last change',
        ),
        orders,
      ),
    )
    .addOption(
      new Option('--min-mod <revision>', 'list only keys last changed at this revision or later').argParser(integer(1)),
    )
    .addOption(
      new Option('--max-mod <revision>', 'list only keys last changed at this revision or earlier').argParser(
        integer(1),
      ),
    )
    .addOption(
      new Option('--min-create <revision>', 'list only keys created at this revision or later').argParser(integer(1)),
    )
    .addOption(
      new Option('--max-create <revision>', 'list only keys created at this revision or earlier').argParser(integer(1)),
    )
    .addOption(continueOption().conflicts('rev'))
    .addOption(consistencyOption())
    .addHelpText('after', examples)
    .action(async (argument: string | undefined, options: Options, self: Command) => {
      if (argument !== undefined && options.prefix !== undefined) {
        throw new NitroError('InvalidArgument', 'give only one prefix')
      }
      const range = keyRange(argument ?? options.prefix, options) ?? {}
      await withClient(context, self, async ({ store }, { output = 'table', timeoutMs }) => {
        const { reverse, keysOnly, consistency, rev: revision, sort } = options
        const { minMod, maxMod, minCreate, maxCreate } = options
        const mod = { minModRevision: minMod, maxModRevision: maxMod }
        const create = { minCreateRevision: minCreate, maxCreateRevision: maxCreate }
        const query = { ...range, ...mod, ...create, reverse, keysOnly, revision, sort, consistency, timeoutMs }
        if (options.count === true) {
          const { count, revision } = await store.range({ ...query, countOnly: true })
          await printRecord(context, output, { count, revision }, 'count')
        } else {
          await print(context, store, query, options, output)
        }
      })
    })
}

async function print(
  context: CliContext,
  store: Client['store'],
  query: RangeOptions,
  { limit, keysOnly, continueIfCompacted }: Options,
  output: OutputFormat,
): Promise<void> {
  const main = keysOnly === true ? 'key' : 'value'
  await printListing(context, output, { main, limit, what: 'keys' }, async function* (most) {
    for await (const entry of entriesOf(store, pageSize(query, most), continueIfCompacted)) yield rowOf(entry, keysOnly)
  })
}

/** Reads a whole range page by page in key order. In any other order, reads it at once. */
async function* entriesOf(
  store: Client['store'],
  query: RangeOptions,
  continueIfCompacted: true | undefined,
): AsyncIterable<Entry> {
  const { sort = 'key', ...inKeyOrder } = query
  if (sort === 'key') {
    yield* allEntries(store, { ...inKeyOrder, continueIfCompacted })
    return
  }
  const page = await store.range(query)
  // A page ends after 4 MiB, which may be before the limit.
  const isShort = page.more && page.entries.length < (query.limit ?? 0)
  yield* (isShort ? await store.range({ ...query, limit: undefined }) : page).entries
}

/** Limits the query to the printed records plus one, which reveals whether there are more. */
function pageSize(query: RangeOptions, most: number): RangeOptions {
  return most < 10_000 ? { ...query, limit: most + 1 } : query
}

function rowOf(entry: Entry, keysOnly: true | undefined): Row {
  const { key, value, createRevision, modRevision, version, lease } = entry
  const facts = { key, createRevision, modRevision, version, lease }
  // The value is the last column, so that a long value does not move other columns.
  return keysOnly === true ? facts : { ...facts, value }
}
