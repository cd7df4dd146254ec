/** A problem as the dashboard reports it: a summary, its start time, its impact and a remedy. */
import { messageOf } from '../../../../base/index.ts'
import { durationText, listed, pastText } from '../components/format.ts'
import { nameText } from '../data/keys.ts'
import type { NamedInNamespace } from './survey.ts'

/** The service, queue or stream that has a problem. */
export interface Target extends NamedInNamespace {
  readonly page: 'services' | 'queues' | 'streams'
  /** The parameters that open a queue or stream on its page. */
  readonly query?: Readonly<Record<string, string | undefined>>
}

export interface Finding {
  /** The same for as long as the problem lasts. */
  readonly id: string
  /** `bad`: something does not work, or soon won't. */
  readonly tone: 'bad' | 'warn'
  /** Has no full stop: `n2 is away`. */
  readonly what: string
  /**
   * When it happened, in milliseconds since 1970, if the cluster reports that. The summary is then in the past tense.
   */
  readonly at?: number | undefined
  readonly follows: string
  readonly helps: string
  /** A CLI command that fixes the problem or shows details. */
  readonly command?: readonly string[] | undefined
  /** True if writes fail and reads may be stale. */
  readonly stopsAll?: boolean | undefined
  /** True if it explains frequent changes of the leader, which are then no problem of their own. */
  readonly causesElections?: boolean | undefined
  readonly target?: Target | undefined
  /** The release to which the service could roll back. */
  readonly goodRelease?: number | undefined
}

/** A job or an event is a problem once it has been tried this often, or has waited this long. */
export const patience = { attempts: 3, waitMs: 5 * 60_000 }

const reasonLengthMax = 200

/** The message of an application's error as the end of a sentence. */
export const reasonText = (reason: string): string =>
  reason.length > reasonLengthMax ? `${reason.slice(0, reasonLengthMax)}…` : `${reason.replace(/\.$/, '')}.`

/** `shop/mailer`, and in the default namespace `mailer`. */
export const shownName = ({ namespace, name }: NamedInNamespace): string =>
  nameText(namespace === 'default' || namespace === '' ? name : `${namespace}/${name}`)

/**
 * Reports the checks that have failed. `errors` has their errors by what they check. A problem among `found` that stops
 * the whole cluster already says that the page may be out of date.
 */
export function uncheckedProblems(
  errors: Readonly<Record<string, unknown>>,
  found: readonly Finding[],
): readonly Finding[] {
  const failed = Object.entries(errors).filter(([, error]) => error !== undefined)
  const [first] = failed
  if (first === undefined || found.some(({ stopsAll }) => stopsAll === true)) return []
  const names = failed.map(([name], at) => (at === 0 ? name : name.replace(/^./, (letter) => letter.toLowerCase())))
  return [
    {
      id: 'unchecked',
      tone: 'warn',
      what: `${listed(names)} could not be checked`,
      follows: `Their problems may be missing here, or out of date. Cause: ${messageOf(first[1]).replace(/\.$/, '')}.`,
      helps: 'The page tries again by itself.',
    },
  ]
}

type Named = readonly { readonly name: string }[]

export const namesOf = (all: Named): string => listed(all.map(({ name }) => name))

/** Names with the verb that agrees with them: `n1 is`, `n1 and n2 are`. */
export const subject = (all: Named, one: string, many: string): string =>
  `${namesOf(all)} ${all.length === 1 ? one : many}`

/** The items by key, in the order in which the keys first occur. */
export function grouped<T, Key>(
  items: readonly T[],
  keyOf: (item: T) => Key,
): readonly (readonly [Key, readonly T[]])[] {
  const groups = new Map<Key, T[]>()
  for (const item of items) {
    const key = keyOf(item)
    groups.set(key, [...(groups.get(key) ?? []), item])
  }
  return [...groups]
}

export interface Problem extends Finding {
  /** When the page has first seen it. */
  readonly since: number
  /** True if the problem already existed at the first check, so it may be older than `since`. */
  readonly isOlder: boolean
}

/**
 * Adds to each finding the time when it was first seen, and sorts by severity. `before` is undefined at the first
 * check.
 */
export function withFirstSeen(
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

/** `n2 is away since 12:03:59 UTC (2 min).` */
export function headline({ what, at, since, isOlder }: Problem, now: number): string {
  if (at !== undefined) return `${what} at ${pastText(at, now)} (${durationText(now - at)} ago).`
  return `${what} since ${pastText(since, now)} ${isOlder ? 'or earlier' : `(${durationText(now - since)})`}.`
}

/**
 * Joins the problems of the cluster and of its services. Under `server --services` a host has its member's name, so
 * the loss of both is one problem.
 */
export function joined(ofCluster: readonly Problem[], ofServices: readonly Problem[]): readonly Problem[] {
  const rest = new Map(ofServices.map((one) => [one.id, one]))
  const causes = ofCluster.map((cause): Problem => {
    const host = rest.get(cause.id.replace(/^member\//, 'host/'))
    if (host === undefined) return cause
    rest.delete(host.id)
    const follows = `${cause.follows} Its runner is away too. ${host.follows}`
    return { ...cause, follows, tone: host.tone === 'bad' ? 'bad' : cause.tone }
  })
  return [...causes, ...rest.values()]
}
