/**
 * The thread that computes with shares: it says that it is there, and then answers one task after the other. A task
 * that throws ends it.
 */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { constants, getPriority, platform, setPriority } from 'node:os'
import { dirname, join } from 'node:path'
import { parentPort } from 'node:worker_threads'
import type { Sharing } from '../../base/index.ts'

/** A thread that is this much nicer gets a tenth of a core that another wants, too. */
const niceness = 10

/** Puts go before draws. Only on Linux is a priority that of one thread; elsewhere the whole process would get it. */
function giveWay(): void {
  if (platform() !== 'linux') return
  try {
    setPriority(Math.min(getPriority() + niceness, constants.priority.PRIORITY_LOW))
  } catch {
    // A sandbox may forbid it. Draws are right all the same.
  }
}

/** Undefined if it can't be told. The package does not export its manifest, which lies beside its main file. */
function versionOfCurves(): string | undefined {
  try {
    const manifest = join(dirname(createRequire(import.meta.url).resolve('@noble/curves')), 'package.json')
    return (JSON.parse(readFileSync(manifest, 'utf8')) as { readonly version?: string }).version
  } catch {
    // If it is missing, the import says so.
    return undefined
  }
}

// The peer dependency takes any version, or a project that has another one could not install this package at all.
const version = versionOfCurves()
if (version !== undefined && !/^2\.(?:[4-9]|\d{2,})\./.test(version)) {
  throw new Error(`the package @noble/curves is not 2.4 or a later 2.x, but ${version}`)
}
const { inThreadSharing } = await import('./in-thread.ts')
const sharing = inThreadSharing()
giveWay()
parentPort?.on('message', ([step, task]: [Exclude<keyof Sharing, 'open' | 'close'>, never]) => {
  void sharing[step](task).then((outcome) => parentPort?.postMessage(outcome))
})
parentPort?.postMessage('ready')
