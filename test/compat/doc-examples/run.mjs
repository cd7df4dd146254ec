/**
 * `run.mjs FILE` runs a compiled example, which may use the default ports, so it needs a network namespace of its own. It must be
 * copied beside the examples. It prints a line once the example has reached its end, and ends one that goes on serving or waiting.
 */
import { readFileSync } from 'node:fs'
import { openNode } from 'nitrostate'

// Some examples take arguments of their own.
const [file] = process.argv.splice(2)
const code = readFileSync(file, 'utf8')
const endAfter = (ms) => setTimeout(() => process.exit(), ms).unref()

if (/connect\(|127\.0\.0\.1:7401/.test(code) && !code.includes('openNode('))
  process.env.NITROSTATE_ENDPOINTS = (await openNode({ listen: '127.0.0.1:7401' })).address
endAfter(15_000)
await import(file)
process.stdout.write('The example has reached its end.\n')
// Tests run after their file has loaded.
if (!code.includes('node:test')) endAfter(1_000)
