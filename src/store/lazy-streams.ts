/** Streams for web pages, of which few use any: what makes their requests is loaded with the first one. */
import type { Engine, EventStreams } from '../api/index.ts'
import { appended, moved } from './stream-operations.ts'

/** As `createStreams`. */
export function lazyStreams(engine: Engine): EventStreams {
  let loading: Promise<EventStreams> | undefined
  // All wait for one promise, so requests keep the order of their calls.
  const loaded = (): Promise<EventStreams> =>
    (loading ??= import('./streams.ts').then(
      ({ createStreams }) => createStreams(engine),
      (error: unknown) => {
        loading = undefined
        throw error
      },
    ))
  return {
    appended,
    moved,
    append: async (...args) => (await loaded()).append(...args),
    read: async (...args) => (await loaded()).read(...args),
    begin: async (...args) => (await loaded()).begin(...args),
    move: async (...args) => (await loaded()).move(...args),
    bury: async (...args) => (await loaded()).bury(...args),
    set: async (...args) => (await loaded()).set(...args),
    remove: async (...args) => (await loaded()).remove(...args),
    status: async (...args) => (await loaded()).status(...args),
    async *list(...args) {
      yield* (await loaded()).list(...args)
    },
  }
}
