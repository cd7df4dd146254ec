/** The keys that a revert works on, and reading them from the cluster page by page. */
import { NitroError, compareBytes, fromLatin1, latin1, prefixEnd, utf8 } from '../../../base/index.ts'
import { defaultLimits } from '../../../execution/index.ts'
import type { RangeResult, RequestOptions, Store } from '../../api/index.ts'
import { keyRange, type KeyRangeOptions } from '../commands/key-range.ts'

/** The keys from `start` up to `end`, without `end`. It never includes reserved keys. */
export interface Selection {
  readonly start: Uint8Array
  /** Undefined if the range has no end. */
  readonly end: Uint8Array | undefined
}

/** The options that select keys. */
export interface SelectionFlags extends KeyRangeOptions {
  readonly prefix?: string
  readonly all?: true
}

const firstUserKey = Uint8Array.of(1)

/** Throws `InvalidArgument` unless exactly one range is named. An unset variable in a script must not select every key. */
export function selectionOf(key: string | undefined, flags: SelectionFlags): Selection {
  const { prefix, start, end, all } = flags
  const choices = 'a key; --prefix; --start and --end; --all'
  const given = [key, keyRange(prefix, flags), all].filter((one) => one !== undefined).length
  if (given === 0) throw invalid(`say which keys to put back: ${choices}`)
  if (given > 1) throw invalid(`give only one of these: ${choices}`)
  if (key === '' || prefix === '')
    throw invalid(`the ${key === '' ? 'key' : 'prefix'} is empty; for every key, use --all`)
  const text = key ?? prefix ?? start
  const first = text === undefined ? firstUserKey : utf8(text)
  if (first[0] === 0) throw invalid('keys that begin with a zero byte are reserved')
  if (key !== undefined) return { start: first, end: keyAfter(first) }
  if (prefix !== undefined) return { start: first, end: afterPrefix(first) }
  if (end === undefined) return { start: first, end }
  if (compareBytes(first, utf8(end)) >= 0) throw invalid('--end must come after --start')
  return { start: first, end: utf8(end) }
}

export function isSelected({ start, end }: Selection, key: Uint8Array): boolean {
  return compareBytes(key, start) >= 0 && (end === undefined || compareBytes(key, end) < 0)
}

/**
 * Reads the next page of some selections at a revision, and returns it with those that are left. Pages are as long as the
 * cluster allows, because it counts the rest of the range for each page of a past revision.
 */
export async function readPage(
  store: Store,
  [selection, ...later]: readonly Selection[],
  options: RequestOptions & { readonly revision: number },
): Promise<{ readonly page: RangeResult; readonly rest: readonly Selection[] }> {
  const page = await store.range({ ...selection, ...options, limit: defaultLimits.rangeRecords })
  const last = page.more ? page.entries.at(-1) : undefined
  const start = last && keyAfter(last.key)
  return { page, rest: start === undefined ? later : [{ start, end: selection?.end }, ...later] }
}

/** The next possible key. The longest key can't be extended. */
function keyAfter(key: Uint8Array): Uint8Array | undefined {
  return key.length < defaultLimits.keyBytes ? Uint8Array.of(...key, 0) : afterPrefix(key)
}

function afterPrefix(prefix: Uint8Array): Uint8Array | undefined {
  const end = prefixEnd(latin1(prefix))
  return end === undefined ? undefined : fromLatin1(end)
}

function invalid(message: string): NitroError {
  return new NitroError('InvalidArgument', message)
}
