/** Opens the one node of a Next.js server, and takes its shutdown over from Next.js. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { NitroError, OptionRules, isNitroError, messageOf, systemWarn } from '../../base/index.ts'
import type { BasicLogger } from '../../base/index.ts'
import type { Program } from '../../execution/index.ts'
import { readLevel } from '../integrations/cache.ts'
import { type Node, type NodeOptions, type ThreadNodeOptions, openNode } from '../node/index.ts'
import { systemProcess } from '../node/shutdown/process.ts'
import { handleShutdown } from '../node/shutdown/shutdown.ts'
import { Reporter } from '../waiting/index.ts'
import { readBuild } from './config.ts'
import { sharedHandlers } from './handlers.ts'
import { isBuilding, isDeveloping, running } from './running.ts'
import { SharedCache } from './shared-cache.ts'

/** The options of {@link startNode} beside those of the node. */
export interface StartOptions {
  /** Keeps the cache near so many bytes, after compression, by evicting what was written longest ago. Default 64,000,000. */
  readonly maxCacheBytes?: number | undefined
  /** With `leased`, a replica reads the cache by itself, and every write of the cluster waits for the replicas that do. Default `leased`. */
  readonly consistency?: 'linearizable' | 'leased' | undefined
  /** As for `handleShutdown`. It runs after the requests and the work of `after()`. */
  readonly beforeClose?: (() => unknown) | undefined
  /** As for `handleShutdown`. It includes the work of `after()`. Default 20,000. */
  readonly drainMs?: number | undefined
}

type AnyNodeOptions = NodeOptions<readonly Program[], BasicLogger> | ThreadNodeOptions<BasicLogger>

const rules = new OptionRules<StartOptions>(
  { maxCacheBytes: 'number', consistency: 'string', beforeClose: 'function', drainMs: 'number' },
  { strict: true },
)
const cacheBytesMin = 1024

/**
 * Makes this process of Next.js a replica. Await it in `register` of `instrumentation.js`. It takes the options of `openNode`, and resolves
 * when the node is ready; Next.js holds requests until then. A further call, as after a hot reload, resolves with the same node. During a
 * build and in the edge runtime it opens nothing, and resolves with undefined.
 *
 * Outside `next dev`, the server must be started with the variable `NEXT_MANUAL_SIG_HANDLE`. The function then calls `handleShutdown`, which
 * here also waits for `after()`. If it fails, it logs the reason and exits with 1, since Next.js would go on and answer every request with 500.
 * In `next dev` it throws as `openNode` does.
 */
export async function startNode(nodeOptions: AnyNodeOptions, options?: StartOptions): Promise<Node | undefined> {
  if (isBuilding()) return undefined
  // `next dev` kills its server a moment after a signal, whatever that server does.
  const ownsProcess = !isDeveloping()
  return (running().starting ??= start(nodeOptions, options, ownsProcess).catch((error: unknown) => {
    delete running().starting
    if (ownsProcess) {
      new Reporter(systemProcess.logger).error(error, 'the node has not started')
      systemProcess.exit(1)
    }
    throw error
  }))
}

/**
 * Returns the node that {@link startNode} has opened. Write `getNode<typeof programs>()` for typed calls of programs.
 * Throws `InvalidArgument` without a node, as during a build.
 */
export function getNode<const List extends readonly Program[] = readonly []>(): Node<List> {
  const { node } = running()
  if (node !== undefined) return node as Node<List>
  const advice = isBuilding()
    ? 'there is no node during a build: call getNode only in a request, in a page after "await connection()"'
    : 'there is no node yet: await startNode in the function register of instrumentation.js'
  throw new NitroError('InvalidArgument', advice)
}

async function start(
  nodeOptions: AnyNodeOptions,
  options: StartOptions | undefined,
  ownsProcess: boolean,
): Promise<Node> {
  rules.check(options, 'startNode')
  const { beforeClose, drainMs } = options ?? {}
  const maxCacheBytes = options?.maxCacheBytes ?? 64_000_000
  if (!(maxCacheBytes >= cacheBytesMin && maxCacheBytes <= Number.MAX_SAFE_INTEGER))
    throw new NitroError('InvalidArgument', `maxCacheBytes must be finite, and at least ${cacheBytesMin}`)
  const level = readLevel(options?.consistency ?? 'leased')
  if (ownsProcess) checkSignalsAreFree()
  const node = await openNode(nodeOptions as NodeOptions)
  let cache: SharedCache | undefined
  if (ownsProcess) {
    const backgroundWork = followBackgroundWork()
    const finish = async (): Promise<void> => {
      await backgroundWork()
      await beforeClose?.()
      await cache?.revalidations.written()
    }
    handleShutdown(node, { beforeClose: finish, drainMs, logger: nodeOptions?.logger })
  }
  await node.ready().catch((error: unknown) => {
    // A signal has closed the node. The shutdown ends the process once the vote is handed over.
    if (ownsProcess && isNitroError(error, 'Closed')) return new Promise(() => {})
    throw error
  })
  // Next.js aborts a prerender in whose context anything reads the time or draws a random number.
  const outsideRequests = AsyncLocalStorage.snapshot()
  const nowMs = (): number => performance.timeOrigin + performance.now()
  running().createHandlers = (serverDistDir) =>
    outsideRequests(() => {
      cache ??= new SharedCache(node.store, { maxBytes: maxCacheBytes, level, nowMs })
      return sharedHandlers(cache, readBuild(serverDistDir), outsideRequests)
    })
  return (running().node = node)
}

/** Next.js reads `.env` only after it has installed its listener, so the variable alone proves nothing. */
function checkSignalsAreFree(): void {
  const hasListener = process.listeners('SIGTERM').some((one) => String(one).includes('start-server process cleanup'))
  if (process.env['NEXT_MANUAL_SIG_HANDLE'] && !hasListener) return
  throw new NitroError(
    'InvalidArgument',
    'start the server with NEXT_MANUAL_SIG_HANDLE=true in its environment, and not in a .env file; ' +
      'otherwise Next.js exits at SIGTERM before this replica has handed over its vote',
  )
}

/** Provides the `waitUntil` to which Next.js hands `after()` and its own background work. Returns a function that waits for all of it. */
function followBackgroundWork(): () => Promise<void> {
  const pending = new Set<Promise<unknown>>()
  const waitUntil = (work: Promise<unknown>): void => {
    const ended = work
      .catch((error: unknown) => systemWarn(`background work of Next.js has failed: ${messageOf(error)}`))
      .finally(() => pending.delete(ended))
    pending.add(ended)
  }
  Reflect.set(globalThis, Symbol.for('@next/request-context'), { get: () => ({ waitUntil }) })
  return async () => {
    while (pending.size > 0) await Promise.all(pending)
  }
}
