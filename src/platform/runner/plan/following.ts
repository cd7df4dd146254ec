/** Keeps a {@link Picture} up to date: follows the product's own keys, and three ranges of each namespace. */
import { NitroError } from '../../../../base/index.ts'
import type { Clock } from '../../../../base/index.ts'
import type { Entry, Store } from '../../../api/index.ts'
import { ownNamespace, progressPrefix, reportsPrefix, wantedPrefix } from '../state/keys.ts'
import type { Picture } from './picture.ts'

/** One range, so that hosts, placements and namespaces are always of the same revision. */
export const ownPrefix = `\0n${ownNamespace}/`

interface Followed {
  readonly stop: AbortController
  readonly keys: Set<string>
  /** The revision up to which the picture has this range; -1 while its state is being read. */
  revision: number
  /** The planner's last write to it. */
  written: number
}

export interface FollowingPorts {
  readonly store: Pick<Store, 'follow'>
  readonly clock: Clock
  readonly onChange: () => void
  /** A range can't be followed any longer, so the picture is of no more use. */
  readonly onError: (error: unknown) => void
}

export class Following {
  private readonly picture: Picture
  private readonly ports: FollowingPorts
  private readonly ranges = new Map<string, Followed>()

  constructor(picture: Picture, ports: FollowingPorts) {
    this.picture = picture
    this.ports = ports
    this.begin(ownPrefix)
  }

  /** Begins and ends to follow namespaces. Tells whether the picture is whole, and has all that the planner has written. */
  catchUp(): boolean {
    const prefixes = new Set([ownPrefix])
    for (const namespace of this.picture.namespaces) {
      for (const prefixOf of [wantedPrefix, progressPrefix, reportsPrefix]) prefixes.add(prefixOf(namespace))
    }
    for (const prefix of prefixes) if (!this.ranges.has(prefix)) this.begin(prefix)
    for (const [prefix, range] of this.ranges) {
      if (prefixes.has(prefix)) continue
      range.stop.abort()
      this.ranges.delete(prefix)
      for (const key of range.keys) this.set(range, key, undefined)
    }
    return [...this.ranges.values()].every(({ revision, written }) => revision >= written)
  }

  /** The planner has changed a key of this range. To plan before the picture has that would do the same again. */
  wrote(prefix: string, revision: number): void {
    const range = this.ranges.get(prefix)
    if (range !== undefined) range.written = revision
  }

  close(): void {
    for (const { stop } of this.ranges.values()) stop.abort()
  }

  private begin(prefix: string): void {
    const range = { stop: new AbortController(), keys: new Set<string>(), revision: -1, written: 0 }
    this.ranges.set(prefix, range)
    this.follow(prefix, range).catch((error: unknown) => {
      if (!range.stop.signal.aborted) this.ports.onError(error)
    })
  }

  private async follow(prefix: string, range: Followed): Promise<never> {
    const { signal } = range.stop
    for await (const item of this.ports.store.follow({ prefix }, { signal })) {
      signal.throwIfAborted()
      if (item.type === 'state') {
        const entries = new Map(item.entries.map((entry) => [entry.keyText(), entry]))
        for (const key of range.keys) if (!entries.has(key)) this.set(range, key, undefined)
        for (const [key, entry] of entries) this.set(range, key, entry)
      } else if (item.type === 'events') {
        for (const event of item.events) if (event.type !== 'emit') this.set(range, event.keyText(), event.entry)
      }
      range.revision = item.type === 'reset' ? -1 : item.revision
      this.ports.onChange()
    }
    throw new NitroError('Closed', 'the client was closed')
  }

  private set(range: Followed, key: string, entry: Entry | undefined): void {
    if (entry === undefined) range.keys.delete(key)
    else range.keys.add(key)
    this.picture.set(key, entry, this.ports.clock.monotonicMs())
  }
}
