/** Implements `store.follow()`: reads a range at one revision, and then watches it from the next. */
import { compareBytes, isClosedByOwner, isNitroError, latin1, untraced, withoutUndefined } from '../../base/index.ts'
import type {
  EntriesOptions,
  Entry,
  FollowItem,
  FollowOptions,
  KeyRange,
  ReadOptions,
  Watch,
  WatchOptions,
} from '../api/index.ts'
import { followRules, keyRangeRules } from './options.ts'

/** The records of a range at one revision. */
export interface StateOfRange {
  readonly revision: number
  readonly entries: readonly Entry[]
}

export type StateOptions = ReadOptions & Pick<EntriesOptions, 'continueIfCompacted'>

/** How often a watch beside a read says how far it has come. */
const progressPauseMs = 100

/** The reads and watches that {@link follow} is built on. */
export interface FollowSource {
  /**
   * Reads all records of a range at one revision. Throws `Compacted` if that revision was compacted away meanwhile. With
   * `continueIfCompacted`, the records are of several revisions, none of them above the returned one.
   */
  read(range: KeyRange, options: StateOptions): Promise<StateOfRange>
  watch(options: WatchOptions): Watch
}

/** See `Store.follow`. */
export async function* follow(
  source: FollowSource,
  range: KeyRange,
  options: FollowOptions,
): AsyncGenerator<FollowItem, void, undefined> {
  keyRangeRules.check(range, 'follow')
  followRules.check(range, 'follow')
  followRules.check(options, 'follow')
  // Callers who know watch() put the options into the range.
  const inRange = Object(range) as FollowOptions
  const {
    prev = inRange.prev,
    signal = inRange.signal,
    consistency = inRange.consistency,
    staleAfterMs = inRange.staleAfterMs,
  } = options
  try {
    yield* statesAndEvents(source, range, { prev, signal, consistency, staleAfterMs })
  } catch (error) {
    if (!isClosedByOwner(error)) throw error
  }
}

async function* statesAndEvents(
  source: FollowSource,
  range: KeyRange,
  { prev, signal, consistency, staleAfterMs }: FollowOptions,
): AsyncGenerator<FollowItem, void, undefined> {
  // Named one by one, because a spread would lose getters, such as the key of an entry, and the watch would see all keys.
  const { key, prefix, start, end, filter, progressMs } = Object(range) as WatchOptions
  const watched = { ...withoutUndefined({ key, prefix }), start, end, filter, progressMs, prev, signal, staleAfterMs }
  for (;;) {
    const revision = yield* state(source, range, { signal, consistency, timeoutMs: staleAfterMs })
    try {
      for await (const batch of source.watch({ ...watched, fromRevision: revision + 1 })) {
        yield { type: 'events', ...batch }
      }
      return
    } catch (error) {
      if (!isNitroError(error, 'Compacted')) throw error
      yield { type: 'reset', compactRevision: Number(error.details['compactRevision']) }
    }
  }
}

/** Yields the state, and returns its revision. This is a generator of its own, so that the entries are freed when the watch begins. */
async function* state(
  source: FollowSource,
  range: KeyRange,
  options: ReadOptions,
): AsyncGenerator<FollowItem, number, undefined> {
  const { revision, entries } = await readState(source, range, options)
  yield { type: 'state', revision, entries }
  return revision
}

/** Without a time limit, repeats the read until it succeeds: an outage does not end a watch, so it must not end `follow` either. */
async function readState(source: FollowSource, range: KeyRange, options: ReadOptions): Promise<StateOfRange> {
  for (let isOutrun = false; ;) {
    try {
      return await untraced(() => (isOutrun ? readBesideWatch(source, range, options) : source.read(range, options)))
    } catch (error) {
      const passing =
        isNitroError(error) && ((error.retryable && options.timeoutMs === undefined) || error.code === 'Compacted')
      if (!passing) throw error
      isOutrun ||= error.details['shortHistory'] === true
    }
  }
}

/**
 * Reads a range that takes longer to read than its short history lasts. Its pages are of different revisions, and a watch
 * that began before them supplies every record that has changed since.
 */
async function readBesideWatch(source: FollowSource, range: KeyRange, options: ReadOptions): Promise<StateOfRange> {
  const { key, prefix, start, end } = Object(range) as KeyRange
  const { signal, timeoutMs: staleAfterMs } = options
  const watched = { ...withoutUndefined({ key, prefix }), start, end, signal, staleAfterMs }
  const watch = source.watch({ ...watched, progressMs: progressPauseMs })
  // A `committed` page could be older than the watch.
  const reading = watch.opened.then(() =>
    source.read(range, { ...options, consistency: undefined, continueIfCompacted: true }),
  )
  let pages: StateOfRange | undefined
  reading.then(
    (read) => (pages = read),
    () => watch.close(),
  )
  const changes = new Map<string, Entry | undefined>()
  for await (const { revision, events } of watch) {
    for (const event of events) if (event.type !== 'emit') changes.set(latin1(event.key), event.entry)
    if (pages === undefined || revision < pages.revision) continue
    const unchanged = pages.entries.filter((entry) => !changes.has(latin1(entry.key)))
    const written = [...changes.values()].filter((entry) => entry !== undefined)
    return { revision, entries: [...unchanged, ...written].toSorted((a, b) => compareBytes(a.key, b.key)) }
  }
  // The read has failed, or the node or client has been closed. Then a read throws the error that tells how.
  await reading
  return source.read(range, options)
}
