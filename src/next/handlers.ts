/** Implements both cache interfaces of Next.js on the shared cache. The names of entries begin with their build, and tags do not. */
import type {
  Build,
  FunctionEntry,
  FunctionHandler,
  HandlerContext,
  Handlers,
  PageEntry,
  PageHandler,
  PageOptions,
  PageValue,
} from './interfaces.ts'
import type { Rendered, SharedCache } from './shared-cache.ts'

/** Runs work outside the asynchronous context of the request. */
type Detach = <Result>(work: () => Result) => Result

/** The value of an entry that only makes Next.js render. It hands the value back to `set` if the render fails. */
const placeholder: PageValue = { kind: 'PLACEHOLDER' }

export function sharedHandlers(cache: SharedCache, build: Build, detach: Detach): Handlers {
  return {
    functions: functionHandler(cache, build, detach),
    pages(context, files) {
      const pages = new RequestPages(cache, build, context, files)
      return {
        get: (key, options) => detach(() => pages.get(key, options)),
        set: (key, value, options) => detach(() => pages.set(key, value, options)),
        revalidateTag: (tags, durations) => detach(() => cache.revalidations.add([tags].flat(), durations?.expire)),
      }
    },
  }
}

class RequestPages {
  private readonly cache: SharedCache
  private readonly build: Build
  private readonly files: PageHandler
  /** Whether this request comes from `res.revalidate()` of the Pages Router. */
  private readonly isOnDemand: boolean
  private readonly createdAtMs: number
  /** Next.js does not say when a render began, but it looks for the entry first. */
  private readonly readAtMs = new Map<string, number>()

  constructor(cache: SharedCache, build: Build, context: HandlerContext, files: PageHandler) {
    this.cache = cache
    this.build = build
    this.files = files
    this.isOnDemand = context._requestHeaders?.['x-prerender-revalidate'] === build.revalidationSecret
    this.createdAtMs = cache.nowMs()
  }

  async get(key: string, options: PageOptions): Promise<PageEntry | null> {
    const { cache } = this
    const tags = [...(options.tags ?? []), ...(options.softTags ?? [])]
    const found = await cache.read(this.nameOf(key), tags, () => this.prerendered(key, options))
    if (isPage(options) && this.isOnDemand) {
      // With `unstable_onlyGenerated` no `set` follows a miss, though the page may be in another build, under way, or out of reach.
      if (found === undefined) void cache.revalidations.add([pageTag(key)])
      await cache.revalidateAndRead(demandTag(key))
    }
    // Images have no tags, and one instance serves them all.
    if (options.kind !== 'IMAGE' && !this.readAtMs.has(key)) this.readAtMs.set(key, cache.nowMs())
    // At a miss, Next.js would answer with the build's 404, though the page may have been rendered since. This time makes it render.
    if (found === undefined && this.build.notFound.has(pathOf(key))) return { value: placeholder, lastModified: -1 }
    if (found?.isStale !== true) return found?.content ?? null
    // Next.js serves an entry once more, and renders it in the background, if it is older than its time to revalidate.
    const { value, lastModified, cacheControl } = found.content
    if (options.kind === 'FETCH') return { value, lastModified: -Infinity }
    const pastMs = Math.min(lastModified, cache.nowMs() - 2000)
    return { value, lastModified: pastMs, cacheControl: { ...cacheControl, revalidate: 1 } }
  }

  async set(key: string, value: PageValue, options: PageOptions): Promise<void> {
    if (value === placeholder) return
    const { cache } = this
    const name = this.nameOf(key)
    let startedAtMs = this.readAtMs.get(key) ?? this.createdAtMs
    const tags = isPage(options) ? tagsOf(key, value) : (options.tags ?? [])
    if (isPage(options) && this.isOnDemand) {
      if (!(await cache.revalidateAndRead(pageTag(key)))) return
      const revalidatedAtMs = cache.nowMs()
      const origin = { revision: cache.renders.revisionAt(startedAtMs) }
      // The page must not count as older than its own revalidation. With other tags, or after a later call, it does, and is rendered again.
      if (tags.length === 1 && (await cache.revalidations.stateOf([demandTag(key)], origin)) === 'fresh')
        startedAtMs = revalidatedAtMs
    }
    // Otherwise the prerendered page would come back when this one is evicted.
    const prerendered = await this.prerendered(key, options)
    const mayComeBack = prerendered && (await cache.revalidations.stateOf([name], prerendered.origin)) !== 'expired'
    if (mayComeBack && !(await cache.revalidateAndRead(name))) return
    const content: PageEntry = { value, lastModified: cache.nowMs(), cacheControl: options.cacheControl }
    await cache.write(name, { content, tags, origin: { revision: cache.renders.revisionAt(startedAtMs) } })
  }

  private async prerendered(key: string, options: PageOptions): Promise<Rendered<PageEntry> | undefined> {
    if (!isPage(options)) return undefined
    const { builtAtMs, notFound } = this.build
    const missing = notFound.has(pathOf(key)) ? { value: null, lastModified: builtAtMs } : null
    const content = (await this.files.get(key, options)) ?? missing
    if (content === null) return undefined
    const tags = [...tagsOf(key, content.value), this.nameOf(key)]
    return { content, tags, origin: { builtAtMs } }
  }

  private nameOf(key: string): string {
    return `${this.build.id} page ${key}`
  }
}

function isPage({ kind, fetchCache }: PageOptions): boolean {
  return kind !== 'FETCH' && kind !== 'IMAGE' && fetchCache !== true
}

/** The key of a page names its route first, and has a further `/index` before the root and before paths that begin with `/index`. */
function pathOf(key: string): string {
  return key.replace(/^\/route-cache\/PAGES\/\w+\/\$(\/index(?=\/|$))?/, '') || '/'
}

/** The Pages Router has no tags, so each page gets one. */
function pageTag(key: string): string {
  return `nitrostate page ${key}`
}

/** Its revision tells when the latest `res.revalidate()` of a page began. No entry has this tag, so the page is served meanwhile. */
function demandTag(key: string): string {
  return `nitrostate demand ${key}`
}

function tagsOf(key: string, value: PageValue): string[] {
  const header = value?.headers?.['x-next-cache-tags']
  return [pageTag(key), ...(typeof header === 'string' ? header.split(',') : [])]
}

type StoredCall = Omit<FunctionEntry, 'value'> & { readonly value: Uint8Array }

function functionHandler(cache: SharedCache, build: Build, detach: Detach): FunctionHandler {
  /** Next.js requires that a `get` waits for the `set` of its key. */
  const writes = new Map<string, Promise<void>>()
  const nameOf = (key: string): string => `${build.id} function ${key}`

  async function get(key: string, softTags: readonly string[]): Promise<FunctionEntry | undefined> {
    await writes.get(key)
    const found = await cache.read<StoredCall>(nameOf(key), softTags)
    // Next.js compares the timestamp with this clock. One from a faster clock would outlast an `updateTag` of the same request.
    if (found === undefined || found.content.timestamp > cache.nowMs()) return undefined
    const { content, isStale } = found
    const value = new ReadableStream<Uint8Array>({
      start(controller) {
        controller.enqueue(content.value)
        controller.close()
      },
    })
    return { ...content, value, revalidate: isStale ? -1 : content.revalidate }
  }

  async function collect(pending: Promise<FunctionEntry>): Promise<Rendered<StoredCall> | undefined> {
    const entry = await pending
    const revision = cache.renders.endShared(entry.timestamp)
    // Next.js never serves such an entry.
    if (entry.expire === 0) return undefined
    const chunks: Uint8Array[] = []
    for await (const chunk of entry.value) chunks.push(chunk)
    return { content: { ...entry, value: Buffer.concat(chunks) }, tags: entry.tags, origin: { revision } }
  }

  /** It does not wait for the write, because until it ends Next.js gives this result to new requests, whatever was revalidated. */
  async function set(key: string, pending: Promise<FunctionEntry>): Promise<void> {
    // Next.js reports a function that has failed, and the rest of its result is not kept.
    const collected = collect(pending).catch(() => undefined)
    const written = collected
      .then((rendered) => rendered && cache.write(nameOf(key), rendered))
      .finally(() => writes.get(key) === written && writes.delete(key))
    writes.set(key, written)
    await collected
  }

  return {
    get: (key, softTags) => detach(() => get(key, softTags)),
    set: (key, entry) => detach(() => set(key, entry)),
    updateTags: (tags, durations) => detach(() => cache.revalidations.add(tags, durations?.expire)),
    // This tells Next.js that `get` checks the tags of the path.
    getExpiration: async () => Infinity,
  }
}
