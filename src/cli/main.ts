#!/usr/bin/env node
/** The entry point of the `nitrostate` executable. It runs one command line and exits with its code. */
import { createRequire } from 'node:module'
import { fileURLToPath } from 'node:url'
import { restartWithFlags } from './node-flags.ts'

const args = process.argv.slice(2)
if (args[0] === 'server') restartWithFlags(process)
// Node 20 reads each imported file through the thread pool, and `require` needs only three quarters of that time. A
// bundle has no separate files to load.
const requiresFaster = process.versions.node.startsWith('20.') && process.features.require_module
if (args[0] === 'server' && requiresFaster && import.meta.url.endsWith('/src/cli/main.js'))
  createRequire(import.meta.url)('../server/daemon.js')
// Loaded after `restartWithFlags`, which may re-execute the process, so that these modules are not loaded twice.
const { systemContext } = await import('./system-context.ts')
const { runCli } = await import('./program.ts')

/** If the reader closes the pipe early, as `head` does, that is no error. */
process.stdout.on('error', (error: NodeJS.ErrnoException) => process.exit(error.code === 'EPIPE' ? 0 : 1))
process.stderr.on('error', () => {})

const context = systemContext(fileURLToPath(import.meta.url))
const code = await runCli(args, context)
await new Promise<void>((resolve) => process.stdout.write('', () => resolve()))
process.exit(code)
