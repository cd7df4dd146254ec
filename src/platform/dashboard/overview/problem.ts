/** A problem is a sentence: what is wrong and since when, what follows from it, and what helps. */
import { clockText, spanText } from '../parts/words.ts'

export interface Finding {
  /** The same for as long as the problem lasts. */
  readonly id: string
  /** `bad`: something does not work, or soon won't. */
  readonly tone: 'bad' | 'warn'
  /** Without a full stop: `n2 is away`. */
  readonly what: string
  /** When it happened, if the cluster tells; then `what` is in the past. Milliseconds since 1970. */
  readonly at?: number | undefined
  readonly follows: string
  readonly helps: string
  /** The words of a command line that helps, or tells more. */
  readonly command?: readonly string[] | undefined
  /** Nothing can be changed, and what is read may be old. */
  readonly stopsAll?: boolean | undefined
  /** The service that it is about, and the release to which it could go back. */
  readonly service?: string | undefined
  readonly goodRelease?: number | undefined
}

export interface Problem extends Finding {
  /** When the page has first seen it. */
  readonly since: number
  /** It was there when the page first looked, so it may be older. */
  readonly isOlder: boolean
}

/** Gives findings the time at which they were first seen, and puts the worst first. `before` is undefined at the first look. */
export function dated(
  findings: readonly Finding[],
  before: readonly Problem[] | undefined,
  now: number,
): readonly Problem[] {
  const known = new Map(before?.map((one) => [one.id, one]))
  const problems = findings.map((finding) => {
    const { since = now, isOlder = before === undefined } = known.get(finding.id) ?? {}
    return { ...finding, since, isOlder }
  })
  const rank = ({ tone, stopsAll }: Finding): number => (stopsAll === true ? 0 : tone === 'bad' ? 1 : 2)
  return problems.sort((one, other) => rank(one) - rank(other))
}

/** `n2 is away since 12:03 (2 min).` */
export function headline({ what, at, since, isOlder }: Problem, now: number): string {
  const clock = (time: number): string => clockText(time, now - time > 12 * 3_600_000 ? 'days' : 'minutes')
  if (at !== undefined) return `${what} at ${clock(at)} (${spanText(now - at)} ago).`
  return `${what} since ${clock(since)} ${isOlder ? 'or earlier' : `(${spanText(now - since)})`}.`
}
