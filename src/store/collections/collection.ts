/** Implements `store.collection()` by the store's own methods. */
import { NitroError, isArrayCallback } from '../../../base/index.ts'
import { isPromise } from '../../api/codec.ts'
import type {
  Collection,
  CollectionEntry,
  CollectionListOptions,
  CollectionOptions,
  CollectionWatch,
  CollectionWatchOptions,
  Entry,
  KeyRange,
  WriteResult,
} from '../../api/index.ts'
import { Pacer, Reporter } from '../../waiting/index.ts'
import { key } from '../conditions.ts'
import { checkLimit, codedRange } from '../input.ts'
import {
  collectionDeleteRules,
  collectionListRules,
  collectionPutRules,
  collectionRules,
  collectionWatchRules,
  conditionalRules,
} from '../options.ts'
import { CallOrder } from './call-order.ts'
import { Deadline } from './deadline.ts'
import { CollectionFormat, typedEntry } from './format.ts'
import type { Encoded, MaybePromise } from './format.ts'
import { openMirror } from './mirror.ts'
import type { MirrorParts } from './mirror.ts'
import { collectionOps } from './operations.ts'
import { putCheckOf } from './put-checks.ts'

export function createCollection<T, Input>(
  parts: MirrorParts,
  prefix: string,
  given: CollectionOptions<T, Input> | undefined,
): Collection<T, Input> {
  collectionRules.check(given, 'collection')
  const { store, ports } = parts
  const format = new CollectionFormat<T>(prefix, given?.schema)
  const order = new CallOrder()
  const read = async (entry: Entry, deadline: Deadline): Promise<CollectionEntry<T>> => {
    const decoded = await deadline.wait(format.decode(entry))
    if (decoded.type === 'invalid') throw decoded.error
    return typedEntry(decoded.id, decoded.value, entry)
  }
  return {
    prefix,
    op: collectionOps(store, format),
    key: (id) => key(format.keyOf(id)),
    async get(id, passed) {
      const options = isArrayCallback(arguments) ? undefined : passed
      const deadline = new Deadline(ports, options)
      const entry = await deadline.send(order.after(id, undefined), options, (_, rest) =>
        store.get(format.keyOf(id), rest),
      )
      return entry && read(entry, deadline)
    },
    async put(id, value, options) {
      collectionPutRules.check(options, 'put')
      const checked = (encoded: Encoded<T>): MaybePromise<Encoded<T>> =>
        putCheckOf(store, format, id, encoded)?.(options).then(() => encoded) ?? encoded
      const deadline = new Deadline(ports, options)
      const send = (ready: MaybePromise<Encoded<T>>): Promise<WriteResult> =>
        deadline.send(ready, options, ({ json }, rest) => store.put(format.keyOf(id), json, rest))
      const encoded = format.encode(id, value)
      return isPromise(encoded) ? send(encoded.then(checked)) : order.write(id, checked(encoded), send)
    },
    async putIfAbsent(id, value, options) {
      conditionalRules.check(options, 'putIfAbsent')
      const deadline = new Deadline(ports, options)
      const result = await deadline.send(order.after(id, format.encode(id, value)), options, ({ json }, rest) =>
        store.putIfAbsent(format.keyOf(id), json, rest),
      )
      return result.succeeded ? result : { ...result, entry: await read(result.entry as Entry, deadline) }
    },
    async update(id, change, options) {
      if (typeof change !== 'function') throw new NitroError('InvalidArgument', 'update takes a function')
      const deadline = new Deadline(ports, options)
      // Kept, so that no validation can fail after the write.
      let written: T | undefined
      const changeJson = async (before: Entry | undefined): Promise<string | null | undefined> => {
        written = undefined
        const old = before && { entry: before, read: (await read(before, deadline)).value }
        const next = await format.update(id, old, change, given?.keepUnknownFields !== false)
        written = next?.value
        return next && next.json
      }
      const { entry, ...result } = await deadline.send(order.after(id, undefined), options, (_, rest) =>
        store.update(format.keyOf(id), changeJson, rest),
      )
      return {
        ...result,
        entry: entry && (written === undefined ? await read(entry, deadline) : typedEntry(id, written, entry)),
      }
    },
    async delete(id, passed) {
      const options = isArrayCallback(arguments) ? undefined : passed
      collectionDeleteRules.check(options, 'delete')
      const deadline = new Deadline(ports, options)
      return order.write(id, undefined, (ready) =>
        deadline.send(ready, options, (_, rest) => store.delete(format.keyOf(id), rest)),
      )
    },
    list: (options) => list(parts, format, collectionListRules.copy(options ?? {})),
    watch: (options) => watch(parts, format, options ?? {}),
    mirror: (options) => openMirror(parts, format, options ?? {}),
  }
}

async function* list<T>(
  { store, ports }: MirrorParts,
  format: CollectionFormat<T>,
  options: CollectionListOptions,
): AsyncIterable<CollectionEntry<T>> {
  collectionListRules.check(options, 'list')
  const { limit, reverse, revision, consistency, signal, timeoutMs, onInvalid, continueIfCompacted } = options
  const query = { ...rangeOf(format, options), reverse, revision, consistency, signal, timeoutMs, continueIfCompacted }
  let left = checkLimit(limit) || Infinity
  // Skipped values must not count, because callers take a short page for the last one.
  for await (const entry of store.entries(onInvalid === undefined ? { ...query, limit } : query)) {
    const decoded = await new Deadline(ports, options).wait(format.decode(entry))
    if (decoded.type === 'put') {
      yield typedEntry(decoded.id, decoded.value, entry)
      if (--left === 0) return
    } else if (onInvalid === undefined) throw decoded.error
    else new Reporter(ports.logger).ifRejected(onInvalid(decoded.error), 'onInvalid has failed')
  }
}

function rangeOf(format: CollectionFormat<unknown>, { prefix, start, end }: CollectionListOptions): KeyRange {
  if (start === undefined && end === undefined) return { prefix: format.keyOf(prefix ?? '') }
  if (prefix !== undefined) throw new NitroError('InvalidArgument', 'give either prefix, or start and end')
  return {
    start: format.keyOf(start ?? ''),
    end: end === undefined ? codedRange({ prefix: format.prefix }).end : format.keyOf(end),
  }
}

function watch<T>(
  { store, ports }: MirrorParts,
  format: CollectionFormat<T>,
  options: CollectionWatchOptions,
): CollectionWatch<T> {
  collectionWatchRules.check(options, 'watch')
  const { id, prefix, fromRevision, progressMs, staleAfterMs, signal } = options
  if (id !== undefined && prefix !== undefined) throw new NitroError('InvalidArgument', 'give either id or prefix')
  const range = id === undefined ? { prefix: format.keyOf(prefix ?? '') } : { key: format.keyOf(id) }
  const untyped = store.watch({ ...range, fromRevision, progressMs, staleAfterMs, signal })
  const pacer = new Pacer(ports)
  return {
    opened: untyped.opened,
    requestProgress: () => untyped.requestProgress(),
    close: () => untyped.close(),
    async next() {
      const step = await untyped.next()
      if (step.done === true) return step
      return {
        done: false,
        value: { revision: step.value.revision, events: await format.decodeEvents(step.value.events, pacer) },
      }
    },
    return: () => untyped.return().then(() => ({ done: true, value: undefined })),
    [Symbol.asyncDispose]: () => untyped[Symbol.asyncDispose](),
    [Symbol.asyncIterator]() {
      return this
    },
  }
}
