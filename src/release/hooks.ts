/**
 * Module hooks that serve the package's files from memory, under their usual URLs, so that they link to the modules that are
 * loaded already. This file runs from a `data:` URL, in every thread that needs it, and can import only Node's modules.
 */
import nodeModule from 'node:module'

/** The files of the release that a process has started with. */
export interface KeptRelease {
  /** The URL of `dist/`. */
  readonly root: string
  /** Where each file begins and ends in `bytes`, by its path below the root. */
  readonly index: Readonly<Record<string, readonly [start: number, end: number]>>
  readonly bytes: SharedArrayBuffer
}

interface Parent {
  readonly parentURL?: string | undefined
}

/** An empty module that is on no disk. */
const probeName = 'served-from-memory.js'
const sources = new Map<string, Uint8Array>()

/** Rejects if the runtime ignores hooks, as Bun does. */
export async function install(release: KeptRelease): Promise<void> {
  initialize(release)
  nodeModule.registerHooks({ resolve, load })
  await import(release.root + probeName)
  Reflect.set(globalThis, Symbol.for(release.root), release)
}

function initialize({ root, index, bytes }: KeptRelease): void {
  sources.set(root + probeName, new Uint8Array())
  for (const [path, [start, end]] of Object.entries(index))
    sources.set(root + path, new Uint8Array(bytes, start, end - start))
}

function resolve<Context extends Parent, Result>(
  specifier: string,
  context: Context,
  next: (specifier: string, context: Context) => Result,
): Result | { url: string; shortCircuit: true } {
  const isPath = /^(?:\.\.?\/|file:)/.test(specifier) && URL.canParse(specifier, context.parentURL)
  const url = isPath ? new URL(specifier, context.parentURL).href : ''
  return sources.has(url) ? { url, shortCircuit: true } : next(specifier, context)
}

function load<Context, Result>(
  url: string,
  context: Context,
  next: (url: string, context: Context) => Result,
): Result | { format: 'module'; source: string; shortCircuit: true } {
  const bytes = sources.get(url)
  if (bytes === undefined) return next(url, context)
  return { format: 'module', source: Buffer.from(bytes).toString(), shortCircuit: true }
}
