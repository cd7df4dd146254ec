/**
 * The file that Next.js loads as `cacheHandler`, which it constructs, and for `cacheHandlers`, whose methods it calls directly.
 * It chooses who does the work: the replica, or in a build and in development the caches of Next.js itself.
 * Next.js also bundles this file for edge routes, so it must not import the node. Those routes use the server's instance.
 */
import type {
  Durations,
  FunctionEntry,
  FunctionHandler,
  HandlerContext,
  Handlers,
  PageEntry,
  PageHandler,
  PageOptions,
  PageValue,
} from './interfaces.ts'
import { isBuilding, isDeveloping, running } from './running.ts'

interface Choice {
  readonly Files: new (context: HandlerContext) => PageHandler
  readonly handlers: Handlers
}

/** Made for the first request, before any function of that request can ask for its cache. */
let choice: Choice | undefined

function choose({ serverDistDir, maxMemoryCacheSize = 0 }: HandlerContext): Choice {
  const load = globalThis.process.getBuiltinModule('node:module').createRequire(`${serverDistDir}/`)
  const Files = (load('next/dist/server/lib/incremental-cache/file-system-cache.js') as { default: Choice['Files'] })
    .default
  if (isDeveloping() || isBuilding()) {
    const { createDefaultCacheHandler } = load('next/dist/server/lib/cache-handlers/default.js') as {
      createDefaultCacheHandler: (bytes: number) => FunctionHandler
    }
    return { Files, handlers: { functions: createDefaultCacheHandler(maxMemoryCacheSize), pages: (_, files) => files } }
  }
  const { createHandlers } = running()
  if (createHandlers === undefined)
    throw new Error("NitroState's cache has no node: await startNode in the function register of instrumentation.js")
  return { Files, handlers: createHandlers(serverDistDir) }
}

export default class CacheHandler implements PageHandler {
  private readonly pages: PageHandler | undefined

  constructor(context: HandlerContext) {
    if (process.env['NEXT_RUNTIME'] === 'edge') return
    const { Files, handlers } = (choice ??= choose(context))
    // On disk, the data that one build has fetched would reach the next one, though it was revalidated in between.
    this.pages = handlers.pages(context, new Files(isDeveloping() ? context : { ...context, flushToDisk: false }))
  }

  async get(key: string, options: PageOptions): Promise<PageEntry | null> {
    return this.pages?.get(key, options) ?? null
  }

  async set(key: string, value: PageValue, options: PageOptions): Promise<void> {
    await this.pages?.set(key, value, options)
  }

  async revalidateTag(tags: string | readonly string[], durations?: Durations): Promise<void> {
    await this.pages?.revalidateTag(tags, durations)
  }

  resetRequestCache(): void {}

  static async get(key: string, softTags: readonly string[]): Promise<FunctionEntry | undefined> {
    return choice?.handlers.functions.get(key, softTags)
  }

  static async set(key: string, entry: Promise<FunctionEntry>): Promise<void> {
    await choice?.handlers.functions.set(key, entry)
  }

  static async updateTags(tags: readonly string[], durations?: Durations): Promise<void> {
    await choice?.handlers.functions.updateTags(tags, durations)
  }

  static async getExpiration(tags: readonly string[]): Promise<number> {
    return choice?.handlers.functions.getExpiration(tags) ?? 0
  }

  static async refreshTags(): Promise<void> {}
}
