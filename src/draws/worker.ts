/**
 * The worker thread that does a node's threshold cryptography for draws. It posts `ready`, then answers tasks in order.
 * A task that throws terminates the thread.
 */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { constants, getPriority, platform, setPriority } from 'node:os'
import { dirname, join } from 'node:path'
import { parentPort } from 'node:worker_threads'
import type { Sharing } from '../../base/index.ts'

/** At this nice level, the thread gets about a tenth of a contended core. */
const niceness = 10

/**
 * Lowers this thread's priority, so that draws do not slow down writes. Only Linux has per-thread priorities; elsewhere
 * the whole process would be affected.
 */
function lowerPriority(): void {
  if (platform() !== 'linux') return
  try {
    setPriority(Math.min(getPriority() + niceness, constants.priority.PRIORITY_LOW))
  } catch {
    // A sandbox may forbid this. Draws still work.
  }
}

/**
 * Returns undefined if the version cannot be determined. The package does not export its package.json, which is next to
 * its main file.
 */
function versionOfCurves(): string | undefined {
  try {
    const manifest = join(dirname(createRequire(import.meta.url).resolve('@noble/curves')), 'package.json')
    return (JSON.parse(readFileSync(manifest, 'utf8')) as { readonly version?: string }).version
  } catch {
    // If the package is missing, the import below reports it.
    return undefined
  }
}

// The peer dependency allows any version, so that projects with another version can still install this package. Check
// it here instead.
const version = versionOfCurves()
if (version !== undefined && !/^2\.(?:[4-9]|\d{2,})\./.test(version)) {
  throw new Error(`the package @noble/curves is not 2.4 or a later 2.x, but ${version}`)
}
const { inThreadSharing } = await import('./in-thread.ts')
const sharing = inThreadSharing()
lowerPriority()
parentPort?.on('message', ([step, task]: [Exclude<keyof Sharing, 'open' | 'close'>, never]) => {
  void sharing[step](task).then((outcome) => parentPort?.postMessage(outcome))
})
parentPort?.postMessage('ready')
