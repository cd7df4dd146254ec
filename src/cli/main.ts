#!/usr/bin/env node
/** The entry point of the `nitrostate` executable. It runs one command line and exits with its code. */
import { fileURLToPath } from 'node:url'
import { runtimeRefusal } from '../../base/index.ts'
import { useCompileCache } from './compile-cache.ts'
import { restartWithFlags } from './node-flags.ts'

const refusal = runtimeRefusal()
if (refusal !== undefined) {
  process.stderr.write(`error: ${refusal.message}\n`)
  process.exit(1)
}

const args = process.argv.slice(2)
if (args[0] === 'server') restartWithFlags(process)
useCompileCache()

/** If the reader closes the pipe early, as `head` does, that is no error. */
process.stdout.on('error', (error: NodeJS.ErrnoException) => process.exit(error.code === 'EPIPE' ? 0 : 1))
process.stderr.on('error', () => {})

// Loaded only now, so that the cache serves it, and a process that restarts does not load it twice.
const { runInProcess } = await import('./system-context.ts')
const code = await runInProcess(args, fileURLToPath(import.meta.url))
await new Promise<void>((resolve) => process.stdout.write('', () => resolve()))
process.exit(code)
