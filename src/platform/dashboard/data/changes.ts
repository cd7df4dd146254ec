/**
 * The dashboard's compare-and-swap writes, which succeed only if a key is still at the revision that the user saw, and
 * the equivalent CLI commands.
 */
import { fromLatin1, latin1 } from '../../../../base/index.ts'
import type { Entry, Store } from '../../../api/index.ts'
import { del, get, key as keyIs, put } from '../../../store/index.ts'
import { textIn, keyArgument } from './keys.ts'

export interface Change {
  readonly key: string
  /** The record that the user has seen; undefined for a new key. */
  readonly base: Pick<Entry, 'modRevision' | 'lease'> | undefined
  /** Undefined deletes the key. */
  readonly value: Uint8Array | undefined
}

/**
 * For conditional writes, which do no harm if they come late. Until the deadline the client repeats a request without
 * executing it twice, so that it learns the outcome even if the majority or the connection was lost for a while.
 */
export const untilAnswered = { timeoutMs: 600_000 }

/** Resolves with undefined on success, or with the current entry on a conflict. The key keeps its lease. */
export async function commit(store: Store, change: Change): Promise<{ readonly found: Entry | undefined } | undefined> {
  const { base, value } = change
  const key = fromLatin1(change.key)
  const outcome = await store
    .txn()
    .if(keyIs(key).mod.eq(base?.modRevision ?? 0))
    .then(value === undefined ? del(key) : put(key, value, { ignoreLease: base !== undefined }))
    .else(get(key))
    .commit(untilAnswered)
  return outcome.succeeded ? undefined : { found: outcome.results[0] }
}

/**
 * Returns a `put` or `del` command, or `txn` if the key or value cannot be an argument. The value `-` would make `put`
 * read standard input.
 */
export function commandFor(change: Change): { readonly command: readonly string[]; readonly input?: string } {
  const { key, base, value } = change
  const flags = ['--if-rev', String(base?.modRevision ?? 0)]
  const lease = base === undefined || base.lease === 0 ? [] : ['--lease', String(base.lease)]
  const text = value && value.length <= argumentBytesMax ? textIn(value) : undefined
  const command =
    value === undefined
      ? cliCommand('del', [keyArgument(key)], flags)
      : cliCommand('put', [keyArgument(key), text === '-' ? undefined : text], [...flags, ...lease])
  return command === undefined ? { command: ['nitrostate', 'txn'], input: transactionOf(change) } : { command }
}

/** Linux limits an argument to 128 KiB. */
const argumentBytesMax = 100_000

/** Returns the standard input for `nitrostate txn`. */
export function transactionOf({ key, base, value }: Change): string {
  const named = member('key', fromLatin1(key))
  const lease = base === undefined || base.lease === 0 ? {} : { lease: base.lease }
  const condition =
    base === undefined ? { test: 'missing', ...named } : { test: 'mod', ...named, is: '=', to: base.modRevision }
  const operation =
    value === undefined ? { op: 'del', ...named } : { op: 'put', ...named, ...member('value', value), ...lease }
  return `{"if":[${JSON.stringify(condition)}],"then":[${JSON.stringify(operation)}]}`
}

function member(name: string, bytes: Uint8Array): Record<string, string> {
  const text = textIn(bytes)
  return text === undefined ? { [`${name}64`]: btoa(latin1(bytes)) } : { [name]: text }
}

/**
 * Builds a command in which no argument can be mistaken for a flag. Returns undefined if an argument cannot be passed
 * on a command line.
 */
export function cliCommand(
  command: string,
  args: readonly (string | undefined)[],
  flags: readonly string[] = [],
): readonly string[] | undefined {
  const words = args.filter((one): one is string => one !== undefined && !one.includes('\0'))
  if (words.length < args.length) return undefined
  const rest = words.some((one) => one.startsWith('-')) ? [...flags, '--', ...words] : [...words, ...flags]
  return ['nitrostate', ...command.split(' '), ...rest]
}
