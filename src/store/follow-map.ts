/** Follows a range as a map from keys, as text, to entries. The caller keeps as much of that map as it needs. */
import type { Entry, FollowOptions, KeyRange, Store } from '../api/index.ts'

/** What brings the map to a revision. */
export interface MapUpdate {
  readonly revision: number
  /** Whether `changes` is the whole range, so that all other keys are gone. That holds at first, and after a reset. */
  readonly isAll: boolean
  /** In the order in which they apply. A key that was deleted has no entry. */
  readonly changes: readonly (readonly [key: string, entry: Entry | undefined])[]
}

export interface FollowMapOptions extends FollowOptions {
  /** Called when compaction has overtaken the watch. The map is out of date until the next update. */
  readonly onReset?: () => void
}

/** Ends and throws as `Store.follow` does. The events that programs emit change no key, and are left out. */
export async function* followMap(
  store: Pick<Store, 'follow'>,
  range: KeyRange,
  { onReset, ...options }: FollowMapOptions,
): AsyncGenerator<MapUpdate, void, undefined> {
  for await (const item of store.follow(range, options)) {
    if (item.type === 'reset') {
      onReset?.()
    } else if (item.type === 'state') {
      yield { revision: item.revision, isAll: true, changes: item.entries.map((entry) => [entry.keyText(), entry]) }
    } else {
      const writes = item.events.filter(({ type }) => type !== 'emit')
      yield { revision: item.revision, isAll: false, changes: writes.map((event) => [event.keyText(), event.entry]) }
    }
  }
}
