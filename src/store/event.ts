/** The `WatchEvent` objects that store watches deliver. */
import { text } from '../../base/index.ts'
import type { DecodedEvent } from '../../execution/codec.ts'
import type { Entry, WatchEvent, WatchEventType } from '../api/index.ts'
import { copyEntry } from './entry.ts'
import { inspect, readable } from './printing.ts'

/** A {@link WatchEvent} over a decoded event, which other watches share. Its entries are copied when they are first read. */
export class StoredEvent implements WatchEvent {
  readonly type: WatchEventType
  readonly key: Uint8Array
  /** A function, so that code that walks the fields of an event does not reach the shared bytes. */
  private readonly decoded: () => DecodedEvent
  private madeEntry: Entry | undefined
  private madePrevious: Entry | undefined

  constructor(decoded: DecodedEvent) {
    this.type = decoded.kind
    this.key = decoded.key.slice()
    this.decoded = () => decoded
  }

  get entry(): Entry | undefined {
    const { entry } = this.decoded()
    return (this.madeEntry ??= entry && copyEntry(entry))
  }

  get previous(): Entry | undefined {
    const { previous } = this.decoded()
    return (this.madePrevious ??= previous && copyEntry(previous))
  }

  keyText(): string {
    return text(this.key)
  }

  /** Prints one level deeper than asked, because the entries in a batch lie just beyond the default depth. */
  [inspect](depth: number | null, options: object, print?: (value: unknown, options: object) => string): unknown {
    const { type, key, entry, previous } = this
    const shown = { type, key: readable(key), ...(entry && { entry }), ...(previous && { previous }) }
    return print?.(shown, { ...options, depth: depth === null ? null : depth + 1 }) ?? shown
  }
}
