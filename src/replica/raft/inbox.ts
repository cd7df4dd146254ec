/**
 * Decodes incoming frames of Raft messages, as written by a peer's `outbox.ts`, and passes them to the core and the log
 * clock.
 */
import type { Message } from '../../../consensus/index.ts'
import type { Downtime } from './downtime.ts'
import type { LogClock } from './log-clock.ts'
import { readMessages } from './outbox.ts'

export interface InboxParts {
  /** This member's raft id. */
  readonly selfId: number
  readonly core: { readonly term: number; readonly lastTerm: number }
  readonly logClock: LogClock
  readonly downtime: Pick<Downtime, 'heard'>
  readonly receive: (message: Message) => void
}

/**
 * Takes a frame of messages. A message that does not come from its stated sender is ignored. A MsgSnap is stepped when its data has come,
 * never from here. Entries are kept as views of the frame, so a frame that is a small part of a large buffer is copied first.
 * Throws `MalformedFrame`.
 */
export function takeMessages(parts: InboxParts, from: number, payload: Uint8Array): void {
  const { core, downtime, logClock, receive, selfId } = parts
  const own = payload.buffer.byteLength > 2 * payload.length ? payload.slice() : payload
  let term = 0
  const timeMs = readMessages(own, (message) => {
    const speaks = message.from === from && message.to === selfId
    if (!speaks) return
    term = Math.max(term, message.term)
    if (message.type !== 'MsgSnap') receive(message)
  })
  // Only a leader sends its log time, and a node that leads in our term or a later one is the leader, even if the core has not heard of it
  // yet. Its time must be taken together with its first entries: the next leader must not be ahead of the stamps in its own log.
  if (timeMs > 0 && term >= core.term) logClock.heard(timeMs, term === core.lastTerm)
  if (timeMs < 0) downtime.heard(from, -timeMs)
}
