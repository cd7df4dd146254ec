/** The parts of the cache interfaces of Next.js 16 that the handlers use. */

/** What Next.js gives the constructor of `cacheHandler`, which it calls for each request. */
export interface HandlerContext {
  readonly flushToDisk?: boolean
  readonly maxMemoryCacheSize?: number
  readonly serverDistDir: string
  readonly _requestHeaders?: Readonly<Record<string, unknown>>
}

export interface CacheControl {
  readonly revalidate: number | false
  readonly expire?: number | undefined
}

/** A page, the response of a route, an image, or with the kind `FETCH` a result of `fetch` or `unstable_cache`. Null for a missing page. */
export type PageValue = { readonly kind: string; readonly headers?: Readonly<Record<string, unknown>> } | null

export interface PageEntry {
  readonly value: PageValue
  readonly lastModified: number
  readonly cacheControl?: CacheControl | undefined
}

export interface PageOptions {
  readonly kind?: string
  readonly fetchCache?: boolean
  readonly tags?: readonly string[]
  readonly softTags?: readonly string[]
  readonly cacheControl?: CacheControl
}

/** With these, entries are stale at once, and expire after so many seconds. Without them, they expire at once. */
export interface Durations {
  readonly expire?: number | undefined
}

/** An instance of `cacheHandler`. */
export interface PageHandler {
  get(key: string, options: PageOptions): Promise<PageEntry | null>
  set(key: string, value: PageValue, options: PageOptions): Promise<void>
  revalidateTag(tags: string | readonly string[], durations?: Durations): Promise<void>
}

/** A result of a function with `'use cache'`. `timestamp` is when the call began, and the durations are in seconds. */
export interface FunctionEntry {
  readonly value: ReadableStream<Uint8Array>
  readonly tags: readonly string[]
  readonly timestamp: number
  readonly revalidate: number
  readonly expire: number
}

/** A handler of `cacheHandlers`. */
export interface FunctionHandler {
  get(key: string, softTags: readonly string[]): Promise<FunctionEntry | undefined>
  set(key: string, entry: Promise<FunctionEntry>): Promise<void>
  updateTags(tags: readonly string[], durations?: Durations): Promise<void>
  getExpiration(tags: readonly string[]): Promise<number>
}

export interface Handlers {
  readonly functions: FunctionHandler
  /** `files` is the handler of Next.js itself, which reads the pages that the build has prerendered. */
  pages(context: HandlerContext, files: PageHandler): PageHandler
}

/** What a build has recorded of itself. */
export interface Build {
  readonly id: string
  readonly builtAtMs: number
  /** The paths of the Pages Router that were not found during the build. */
  readonly notFound: ReadonlySet<string>
  /** `res.revalidate()` sends this in a header, which any visitor can send too. */
  readonly revalidationSecret: string
}
