/** `nitrostate del KEY`: deletes one key, or a range of any size. */
import type { Command } from 'commander'
import { NitroError } from '../../../base/index.ts'
import type { DeleteResult, Store } from '../../api/index.ts'
import { del, get, key as keyIs } from '../../store/index.ts'
import { declareCommand } from '../command-effect.ts'
import { note } from '../context.ts'
import type { CliContext } from '../context.ts'
import { printRecord } from '../output.ts'
import { addSharedOptions, withClient } from '../shared-options.ts'
import { receiptOption } from '../signing.ts'
import { ifRevisionOption, revisionMismatch } from './if-revision.ts'
import { addKeyRange, keyRange, type KeyRangeOptions } from './key-range.ts'

interface DelOptions extends KeyRangeOptions {
  readonly prefix?: string
  readonly all?: true
  readonly ifRev?: number
}

const examples = `
Examples:
  nitrostate del config/mode
  nitrostate del --prefix config/               # all keys that begin with config/
  nitrostate del --start jobs/1 --end jobs/5    # from jobs/1 up to jobs/5, without jobs/5
  nitrostate del --all                          # every key`

export function delCommand(context: CliContext): Command {
  const command = addSharedOptions(declareCommand('del', 'changes'))
    .description('delete one or more keys; prints how many were deleted')
    .argument('[key]', 'key to delete')
    .option('--prefix <prefix>', 'delete all keys that begin with this prefix')
  return addKeyRange(command)
    .option('--all', 'delete every key of the store')
    .addOption(ifRevisionOption(1).conflicts(['prefix', 'start', 'end', 'all']))
    .addOption(receiptOption())
    .addHelpText('after', examples)
    .action(async (key: string | undefined, options: DelOptions, self: Command) => {
      const range = options.all === true ? ({ all: true } as const) : keyRange(options.prefix, options)
      check(key, range !== undefined, options)
      await withClient(context, self, async ({ store }, { output, timeoutMs }) => {
        const result =
          key === undefined
            ? await store.deleteRange(range ?? {}, { timeoutMs, atomic: false })
            : await deleteOne(store, key, options.ifRev, timeoutMs)
        const { deleted, revision, revisions = 1 } = result
        if (revisions > 1)
          await note(
            context,
            `The range had too many keys for one revision, so it was deleted in ${revisions} revisions.`,
          )
        await printRecord(context, output ?? 'table', { deleted, revision }, 'deleted')
      })
    })
}

async function deleteOne(
  store: Store,
  key: string,
  ifRev: number | undefined,
  timeoutMs: number | undefined,
): Promise<DeleteResult> {
  if (ifRev === undefined) return store.delete(key, { timeoutMs })
  const outcome = await store.txn().if(keyIs(key).mod.eq(ifRev)).then(del(key)).else(get(key)).commit({ timeoutMs })
  if (!outcome.succeeded) throw revisionMismatch(outcome.results[0])
  return { deleted: 1, revision: outcome.revision }
}

/** Refuses unclear ranges. An empty prefix does not mean `--all`, because a typing mistake must not delete everything. */
function check(key: string | undefined, hasRange: boolean, { prefix, start, end, all }: DelOptions): void {
  if (prefix === '') throw new NitroError('InvalidArgument', 'the prefix is empty; to delete every key, use --all')
  const more = prefix !== undefined || start !== undefined || end !== undefined
  if ((key !== undefined && hasRange) || (all === true && more)) {
    throw new NitroError('InvalidArgument', 'give only one of these: a key; --prefix; --start and --end; --all')
  }
  if (key === undefined && !hasRange) {
    throw new NitroError('InvalidArgument', 'say what to delete: a key; --prefix; --start and --end; or --all')
  }
}
