/** Judges what the subscriptions of a simulated run were told, against what was published. */

export interface Sent {
  readonly sender: string
  readonly channel: string
  /** Rises with each message of the run. */
  readonly number: number
  readonly beganMs: number
  /** When `publish` resolved. */
  acceptedMs?: number
  /** Whether `publish` rejected. */
  hasFailed?: boolean
  /** Whether its sender has lived until the end, and could still write to the channel. */
  canBeTold?: boolean
  /** Whether the sender is a member, which cannot move to another one. */
  readonly isByMember: boolean
  /** Whether the network was whole, and had been for long. */
  readonly isQuiet: boolean
}

export interface Observed {
  readonly name: string
  readonly channel: string
  readonly openedMs: number
  readonly events: { readonly atMs: number; readonly what: number | 'gap'; readonly isForbidden?: boolean }[]
  /** The code of the error that ended it, or `killed`. */
  end?: { readonly atMs: number; readonly code: string }
  /** Whether its permission was revoked during the run. */
  isRevoked?: boolean
}

/** A member is unreachable after 3 s of silence and 1 s of grace, a client after its keepalive, and gaps repeat every 10 s. */
const reportWithinMs = 13_000

export function violationsOf(sent: readonly Sent[], subscription: Observed): string[] {
  const { name, channel, openedMs, events, end, isRevoked = false } = subscription
  const found: string[] = []
  const position = new Map<number, number>()
  const last = new Map<string, number>()
  for (const [at, { what, isForbidden }] of events.entries()) {
    if (what === 'gap') continue
    const message = sent[what]
    if (message?.channel !== channel) found.push(`invented: ${what} was not published to ${channel}`)
    else if (what <= (last.get(message.sender) ?? -1)) found.push(`order: ${what} is doubled or late`)
    else last.set(message.sender, what)
    if (isForbidden === true) found.push(`revocation: ${what} arrived after the revocation`)
    position.set(what, at)
  }
  const gaps = [...events.entries()].filter(([, { what }]) => what === 'gap')
  const due = sent.filter((one) => one.channel === channel && one.beganMs > openedMs && one.acceptedMs !== undefined)
  for (const { number, sender, beganMs, acceptedMs = 0, isByMember, isQuiet } of due) {
    if (position.has(number)) continue
    const untilMs = acceptedMs + reportWithinMs
    const isTold = gaps.some(([, { atMs }]) => atMs >= beganMs && atMs <= untilMs)
    if (!isTold && (end === undefined || end.atMs > untilMs)) found.push(`silent: no gap follows the loss of ${number}`)
    if (isQuiet && end === undefined) found.push(`quiet: ${number} was lost without a fault`)
    const received = sent.filter((one) => one.sender === sender && position.has(one.number))
    const from = position.get(received.findLast((one) => one.number < number)?.number ?? -1) ?? -1
    const to = position.get(received.find((one) => one.number > number)?.number ?? -1) ?? Infinity
    // A gap from before the message does not count, because the subscriber may have filled its cache again since.
    if (isByMember && to !== Infinity && !gaps.some(([at, { atMs }]) => at > from && at < to && atMs >= beganMs))
      found.push(`hole: no gap stands in the place of ${number}`)
  }
  for (const { number, beganMs } of sent.filter((one) => one.channel === channel && one.hasFailed && one.canBeTold)) {
    const isDue = beganMs > openedMs && end === undefined && !position.has(number)
    if (isDue && !gaps.some(([, { atMs }]) => atMs >= beganMs))
      found.push(`sender: no gap follows the failure of ${number}`)
  }
  if (end?.code !== 'killed' && end?.code !== (isRevoked ? 'PermissionDenied' : undefined))
    found.push(`revocation: it is ${isRevoked ? '' : 'not '}revoked, and its end is ${end?.code}`)
  return found.map((one) => `${one} (${name})`)
}
