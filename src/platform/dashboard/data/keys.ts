/**
 * Keys, and which of them a user may see. A key is held as latin1 of its bytes, so that `<` is byte order. People read and type it as
 * text, in which `\xNN` stands for a byte that is no UTF-8 or would not be seen.
 */
import { fromLatin1, latin1, prefixEnd, strictText, utf8 } from '../../../../base/index.ts'
import { defaultLimits, isProductKey } from '../../../../execution/codec.ts'
import type { KeyRange } from '../../../api/index.ts'
import type { Rights } from '../session/rights.ts'

/** Undefined for bytes that are no UTF-8. */
export function textIn(bytes: Uint8Array): string | undefined {
  try {
    return strictText(bytes)
  } catch {
    return undefined
  }
}

const escaped = (key: string): string =>
  key.replaceAll(/[^]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`)

/** Characters that are not seen or that turn text around, spaces at the ends, and backslashes that would be read as an escape. */
const unseen = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]|^ | $|\\(?=x[\da-f]{2})/giu
/** What may be one character of UTF-8 beyond ASCII, or else one such byte. */
const wide = /([\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[\x80-\xff])/

export function keyText(key: string): string {
  const shown = (part: string): string | undefined =>
    textIn(fromLatin1(part))?.replaceAll(unseen, (one) => escaped(latin1(utf8(one))))
  const inParts = (): string[] => key.split(wide).map((part) => shown(part) ?? escaped(part))
  return shown(key) ?? inParts().join('')
}

/** The inverse of {@link keyText}. */
export function keyOf(typed: string): string {
  return latin1(utf8(typed)).replaceAll(/\\x([\da-f]{2})/gi, (_all, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 16)),
  )
}

/** The key as a word of a command line; undefined if no word can hold it. */
export function wordOf(key: string): string | undefined {
  return key.includes('\0') ? undefined : textIn(fromLatin1(key))
}

/** Up to and with the last slash. */
export function folderOf(key: string): string {
  return key.slice(0, key.lastIndexOf('/') + 1)
}

/** The first key behind this one. The bounds of ranges can't be longer than keys. */
export function successor(key: string): string | undefined {
  return key.length < defaultLimits.keyBytes ? `${key}\0` : prefixEnd(key)
}

/** The keys from `start` to before `end`; without one, all from there on. */
export interface Span {
  readonly start: string
  readonly end: string | undefined
}

export const spanOf = (prefix: string): Span => ({ start: prefix === '' ? '\x01' : prefix, end: prefixEnd(prefix) })

export function rangeOf({ start, end }: Span): KeyRange {
  return { start: fromLatin1(start), end: end === undefined ? undefined : fromLatin1(end) }
}

/** What both have: one span, or none. */
export function overlap(one: Span, other: Span): Span[] {
  const start = one.start > other.start ? one.start : other.start
  const end = one.end === undefined || (other.end !== undefined && other.end < one.end) ? other.end : one.end
  return end === undefined || start < end ? [{ start, end }] : []
}

type User = Pick<Rights, 'isRoot' | 'permissions'>

/** The keys with a prefix that the user's roles allow, in order and apart from each other. */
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

/** For lists that go by prefix alone: this one if the user may read all of it, or else the longer ones that the user may. */
export function readablePrefixes(user: User, prefix: string): readonly string[] {
  const all = spanOf(prefix)
  return allowedSpans(user, 'read', prefix).flatMap(({ start, end }) => {
    if (start === all.start && end === all.end) return [prefix]
    return end === prefixEnd(start) ? [start] : []
  })
}

/** The innermost folder that holds all that the user may read. */
export function homeOf(user: User): string {
  const spans = allowedSpans(user, 'read', '')
  const end = spans.at(-1)?.end
  if (end === undefined) return ''
  let folder = folderOf(spans[0]?.start ?? '')
  while (folder !== '' && end > (prefixEnd(folder) as string)) folder = folderOf(folder.slice(0, -1))
  return folder
}

/** Whether the user may put and delete a key on a condition, for which it must be readable, too. */
export function mayChange({ may }: Pick<Rights, 'may'>, key: string): boolean {
  const bytes = fromLatin1(key)
  return (!key.startsWith('\0') || isProductKey(key)) && may('read', bytes) && may('write', bytes)
}
