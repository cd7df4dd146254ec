/** Reads a range for a command whose output may be consumed more slowly than the cluster compacts its history. */
import { Option } from 'commander'
import { NitroError, isNitroError, messageOf } from '../../../base/index.ts'
import type { EntriesOptions, Entry, KeyRange, Store } from '../../api/index.ts'

export function continueOption(): Option {
  return new Option(
    '--continue-if-compacted',
    'go on at the newest revision if the first one is compacted and keys have changed',
  )
}

/** As `store.entries`, but its advice names the flag. Each of the `parts` completes the query. */
export async function* allEntries(
  store: Store,
  query: EntriesOptions,
  parts: readonly (KeyRange & Pick<EntriesOptions, 'revision'>)[] = [{}],
): AsyncIterable<Entry> {
  try {
    for (const part of parts) yield* store.entries({ ...query, ...part })
  } catch (error) {
    if (!isNitroError(error, 'Compacted')) throw error
    const advice = query.revision ? '' : '; with --continue-if-compacted the command goes on at the newest revision'
    throw new NitroError('Compacted', messageOf(error.cause ?? error) + advice, { details: error.details })
  }
}
