/**
 * Formats and parses keys for the dashboard, and computes the key ranges that a user may access. A key is held as a
 * latin1 string of its bytes, so that `<` is byte order. Users read and type it as text, in which `\xNN` is a byte that
 * is invisible or not valid UTF-8.
 */
import { fromLatin1, keyTags, latin1, prefixEnd, strictText, utf8 } from '../../../../base/index.ts'
import { defaultLimits, isProductKey } from '../../../../execution/codec.ts'
import type { KeyRange } from '../../../api/index.ts'
import type { Rights } from '../session/rights.ts'

/** The prefix of the keys in which the platform keeps its own data. */
export const productPrefix = `\0${keyTags.product}`

/** Decodes UTF-8; returns undefined if it is invalid. */
export function textIn(bytes: Uint8Array): string | undefined {
  try {
    return strictText(bytes)
  } catch {
    return undefined
  }
}

const escaped = (key: string): string =>
  key.replaceAll(/[^]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`)

/**
 * Invisible and bidirectional control characters, leading and trailing spaces, and backslashes that would be read as an
 * escape.
 */
const needsEscape = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]|^ | $|\\(?=x[\da-f]{2})/giu
/** Matches a possible multi-byte UTF-8 sequence, or else a single non-ASCII byte. */
const wide = /([\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[\x80-\xff])/

export function keyText(key: string): string {
  const shown = (part: string): string | undefined =>
    textIn(fromLatin1(part))?.replaceAll(needsEscape, (one) => escaped(latin1(utf8(one))))
  const inParts = (): string[] => key.split(wide).map((part) => shown(part) ?? escaped(part))
  return shown(key) ?? inParts().join('')
}

/** Shows a string by the rules of {@link keyText}. */
export const nameText = (name: string): string => keyText(latin1(utf8(name)))

/** The inverse of {@link keyText}. */
export function keyOf(typed: string): string {
  return latin1(utf8(typed)).replaceAll(/\\x([\da-f]{2})/gi, (_all, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 16)),
  )
}

/** Returns the key as a command-line argument, or undefined if it cannot be one. */
export function keyArgument(key: string): string | undefined {
  return key.includes('\0') ? undefined : textIn(fromLatin1(key))
}

/** Returns the key up to and including its last slash. */
export function folderOf(key: string): string {
  return key.slice(0, key.lastIndexOf('/') + 1)
}

/** Returns the next possible key. A range bound cannot be longer than the longest key. */
export function successor(key: string): string | undefined {
  return key.length < defaultLimits.keyBytes ? `${key}\0` : prefixEnd(key)
}

/** The key range `[start, end)`; unbounded if `end` is undefined. */
export interface Span {
  readonly start: string
  readonly end: string | undefined
}

export const spanOf = (prefix: string): Span => ({ start: prefix === '' ? '\x01' : prefix, end: prefixEnd(prefix) })

export function rangeOf({ start, end }: Span): KeyRange {
  return { start: fromLatin1(start), end: end === undefined ? undefined : fromLatin1(end) }
}

/** Returns the intersection: one span, or none. */
export function overlap(one: Span, other: Span): Span[] {
  const start = one.start > other.start ? one.start : other.start
  const end = one.end === undefined || (other.end !== undefined && other.end < one.end) ? other.end : one.end
  return end === undefined || start < end ? [{ start, end }] : []
}

type User = Pick<Rights, 'isRoot' | 'permissions'>

/** Returns the ranges under `prefix` that the user's roles allow, sorted and disjoint. */
export function allowedSpans({ isRoot, permissions }: User, wish: 'read' | 'write', prefix: string): readonly Span[] {
  const all = spanOf(prefix)
  if (isRoot) return [all]
  if (prefix.startsWith('\0') && !isProductKey(prefix)) return []
  const spans = permissions.flatMap(({ access, key, rangeEnd }) => {
    const start = latin1(key)
    const end = latin1(rangeEnd ?? new Uint8Array())
    if (!access.includes(wish) || (isProductKey(prefix) && !isProductKey(start))) return []
    return overlap(all, { start, end: end === '\0' ? undefined : end === '' ? `${start}\0` : end })
  })
  const joined: Span[] = []
  for (const next of spans.toSorted((a, b) => (a.start < b.start ? -1 : 1))) {
    const last = joined.at(-1)
    if (last === undefined || (last.end !== undefined && last.end < next.start)) joined.push(next)
    else if (last.end !== undefined && (next.end === undefined || next.end > last.end))
      joined[joined.length - 1] = { start: last.start, end: next.end }
  }
  return joined
}

/**
 * For APIs that list only by prefix: returns `prefix` if the user may read all of it, or else the longer prefixes that
 * the user may read.
 */
export function readablePrefixes(user: User, prefix: string): readonly string[] {
  const all = spanOf(prefix)
  return allowedSpans(user, 'read', prefix).flatMap(({ start, end }) => {
    if (start === all.start && end === all.end) return [prefix]
    return end === prefixEnd(start) ? [start] : []
  })
}

/** Returns the deepest folder that contains every key that the user may read. */
export function homeOf(user: User): string {
  const spans = allowedSpans(user, 'read', '')
  const end = spans.at(-1)?.end
  if (end === undefined) return ''
  let folder = folderOf(spans[0]?.start ?? '')
  while (folder !== '' && end > (prefixEnd(folder) as string)) folder = folderOf(folder.slice(0, -1))
  return folder
}

/** Whether the user may put and delete the key conditionally, which also requires read access. */
export function mayChange({ may }: Pick<Rights, 'may'>, key: string): boolean {
  const bytes = fromLatin1(key)
  return (!key.startsWith('\0') || isProductKey(key)) && may('read', bytes) && may('write', bytes)
}
