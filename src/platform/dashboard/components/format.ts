/** Formats numbers, sizes, times and shell commands for the dashboard. */

export function countText(count: number): string {
  return count.toLocaleString('en-US', { maximumFractionDigits: Math.abs(count) < 10 ? 1 : 0 })
}

/** `1 key`, `1,200 keys`. */
export function counted(count: number, one: string, many = `${one}s`): string {
  return `${countText(count)} ${count === 1 ? one : many}`
}

/** `a`, `a and b`, `a, b and c`. */
export function listed(names: readonly string[]): string {
  return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`
}

/** `3 s`, `2 min`, `5 h`, `12 days`. */
export function durationText(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000))
  if (seconds < 120) return `${seconds} s`
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`
  return seconds < 172_800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86_400)} days`
}

export function bytesText(bytes: number): string {
  const step = Math.min(3, Math.floor(Math.log2(Math.max(1, bytes)) / 10))
  return `${countText(bytes / 1024 ** step)} ${['B', 'KiB', 'MiB', 'GiB'][step]}`
}

const time = { hour: '2-digit', minute: '2-digit', second: '2-digit', timeZoneName: 'shortOffset' } as const
const clocks = {
  time: new Intl.DateTimeFormat('en-GB', time),
  days: new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short', year: 'numeric', ...time }),
}
const dateMsMax = 8.64e15

/** A moment in the reader's time zone: `12:03:59 UTC+1`, and with `days` `2 Jan 2026, 12:03:59 UTC+1`. */
export function clockText(at: number, form: keyof typeof clocks = 'time'): string {
  return Math.abs(at) <= dateMsMax ? clocks[form].format(at).replace(/GMT(?:\+0$)?/, 'UTC') : 'an unknown time'
}

/** Like {@link clockText}, with the day only if the moment is more than twelve hours ago. */
export const pastText = (at: number, now: number): string => clockText(at, now - at > 12 * 3_600_000 ? 'days' : 'time')

/** Quotes arguments for a POSIX shell, so that none is split or expanded. */
export function commandLine(words: readonly string[]): string {
  return words.map(shellWord).join(' ')
}

/** These commands connect to no cluster, or not from this machine. */
const commandsWithoutDataDir = new Set(['login', 'new', 'server'])

/** Makes a command of `nitrostate` reach the node that has this data directory. */
export function withDataDir(words: readonly string[], dataDir: string | undefined): readonly string[] {
  if (dataDir === undefined || words[0] !== 'nitrostate' || commandsWithoutDataDir.has(words[1] ?? '')) return words
  const end = words.includes('--') ? words.indexOf('--') : words.length
  return [...words.slice(0, end), '--data-dir', dataDir, ...words.slice(end)]
}

function shellWord(word: string): string {
  if (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word)) return word
  if (!/[\0-\x1f\x7f]/.test(word)) return `'${word.replaceAll("'", String.raw`'\''`)}'`
  // Pasted into a terminal, a control character would act as a key, within quotes too.
  const escaped = (one: string): string => `\\${one.charCodeAt(0).toString(8).padStart(3, '0')}`
  return `$'${word.replaceAll(/[\0-\x1f\x7f'\\!]/g, escaped)}'`
}
