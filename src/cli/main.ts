#!/usr/bin/env node
/** The executable. It runs one command line and ends with its exit code. */
import { fileURLToPath } from 'node:url'
import { beginWithFlags, gatewayFlags, leanFlags } from './node-flags.ts'

const args = process.argv.slice(2)
const isServer = args[0] === 'server'
const isRunner = args[0] === 'service' && args[1] === 'runner'
const isGateway = args[0] === 'gateway' && args[1] === 'http'
if (isServer) beginWithFlags(process)
if (isRunner) beginWithFlags(process, leanFlags)
if (isGateway) beginWithFlags(process, gatewayFlags)
// Loaded after `beginWithFlags`, which may start the process anew, so that these modules are not loaded twice.
const { systemContext } = await import('./system-context.ts')

/** If the reader closes the pipe early, as `head` does, that is no error. */
process.stdout.on('error', (error: NodeJS.ErrnoException) => process.exit(error.code === 'EPIPE' ? 0 : 1))
process.stderr.on('error', () => {})

const context = systemContext(fileURLToPath(import.meta.url))
let code: number | undefined
if (isServer) code = await (await import('./server-alone.ts')).serveAlone(args, context)
if (isRunner || isGateway) code = await (await import('./runner/alone.ts')).runAlone(args, context)
code ??= await (await import('./program.ts')).runCli(args, context)
await new Promise<void>((resolve) => process.stdout.write('', () => resolve()))
process.exit(code)
