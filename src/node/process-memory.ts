/** The `Memory` port of a real process, from V8's statistics and the operating system. */
import { readFileSync } from 'node:fs'
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { resourceLimits } from 'node:worker_threads'
import type { Memory } from '../replica/index.ts'
import { memoryLimit } from '../disk/index.ts'

const mebibyte = 1 << 20
/** V8 reserves three semi-spaces for the young generation. */
const semiSpaces = 3
/** The largest young generation that V8 chooses by itself. */
const youngBytesMax = 192 * mebibyte
/** A container can be resized while it runs. Its limit and the mapped files are read again after this time. */
const refreshMs = 1_000

/** Creates the port. */
export function processMemory(): Memory {
  const flags = `${process.env['NODE_OPTIONS'] ?? ''} ${process.execArgv.join(' ')}`
  const heapLimitBytes = oldGenerationLimit(
    getHeapStatistics().heap_size_limit,
    flags,
    resourceLimits.maxOldGenerationSizeMb,
  )
  let collector: (() => void) | undefined
  let refreshedMs = -Infinity
  let limitBytes = Infinity
  let cachedBytes = 0
  let usedBytes = 0
  let heapUsedBytes = 0
  return {
    codeBytes: Math.min(8 * mebibyte, heapLimitBytes / 2),
    isHeapLimitChosen: /--max[-_](?:old[-_]space|heap)[-_]size/.test(flags),
    usage() {
      try {
        heapUsedBytes = oldGenerationBytes()
        if (performance.now() - refreshedMs >= refreshMs) {
          refreshedMs = performance.now()
          limitBytes = memoryLimit()
          cachedBytes = mappedFileBytes()
        }
        usedBytes = Math.max(0, process.memoryUsage.rss() - cachedBytes)
      } catch {
        // Measuring opens a file, which fails while the process is out of descriptors. The last figure stays.
      }
      return { heapUsedBytes, heapLimitBytes, usedBytes, limitBytes }
    },
    collect() {
      collector ??= garbageCollector()
      collector()
      refreshedMs = -Infinity
    },
  }
}

/**
 * Returns the limit of the old generation, in bytes. V8 tells only the sum of both generations: with
 * `--max-old-space-size=64`, Node reports 256 MiB and dies at 64. Where neither a flag nor a worker's
 * `resourceLimits` give the size of one generation, the young one is estimated.
 */
export function oldGenerationLimit(heapSizeLimit: number, flags: string, workerOldMb = 0): number {
  const bytesOf = (name: string): number => {
    const found = [...flags.replaceAll('_', '-').matchAll(new RegExp(`--${name}=(\\d+)`, 'g'))]
    return Number(found.at(-1)?.[1] ?? 0) * mebibyte
  }
  const old = bytesOf('max-old-space-size') || workerOldMb * mebibyte
  // A program may have changed NODE_OPTIONS for its children, so a size that contradicts V8's sum is not ours.
  const young = semiSpaces * bytesOf('max-semi-space-size')
  if (old > 0 && old < heapSizeLimit && heapSizeLimit - old <= 2 * Math.max(young, youngBytesMax)) return old
  return heapSizeLimit - (young > 0 && young < heapSizeLimit ? young : Math.min(youngBytesMax, heapSizeLimit / 8))
}

function oldGenerationBytes(): number {
  let bytes = 0
  for (const space of getHeapSpaceStatistics()) if (!space.space_name.startsWith('new_')) bytes += space.space_used_size
  return bytes
}

/** The resident pages of mapped files, such as LevelDB's tables. The kernel drops them before it kills a process. */
function mappedFileBytes(): number {
  if (process.platform !== 'linux') return 0
  return 1024 * Number(/^RssFile:\s*(\d+)/m.exec(readFileSync('/proc/self/status', 'latin1'))?.[1] ?? 0)
}

/** Takes V8's `gc` from a new context, so that the application's contexts get no new global. */
function garbageCollector(): () => void {
  const { gc } = globalThis
  if (gc !== undefined) return () => gc()
  setFlagsFromString('--expose-gc')
  const collector = runInNewContext('globalThis.gc') as (() => void) | undefined
  setFlagsFromString('--no-expose-gc')
  return () => collector?.()
}
