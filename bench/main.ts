/**
 * Starts a benchmark with the flags of Node that it is measured with:
 *
 *   npm run bench -- NAME [options]
 *
 * What begins with none of the names below is for the micro-benchmarks of `run.ts`.
 */
import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'

/** What `nitrostate server` gives itself. */
const asServers = ['--max-semi-space-size=64', '--initial-old-space-size=128']

const benchmarks = new Map<string, readonly string[]>([
  ['cluster', asServers],
  ['locks', []],
  ['etcd', asServers],
  ['builds', []],
  ['million', []],
  ['profile', []],
  ['crdt', []],
  ['peers', []],
  ['documents', []],
  ['mesh', ['--expose-gc']],
  ['streams', []],
  ['draws', []],
  ['modules', asServers],
  ['gateway', []],
  ['yjs', []],
  ['embedded', []],
  ['start', []],
  ['sizes', []],
  ['budgets', []],
  ['trace', ['--expose-gc']],
])

const args = process.argv.slice(2)
const flags = benchmarks.get(args[0] ?? '')
const name = flags === undefined ? 'run' : args.shift()
const script = fileURLToPath(new URL(`${name}.js`, import.meta.url))
const child = spawn(process.execPath, [...(flags ?? ['--expose-gc']), script, ...args], { stdio: 'inherit' })

// Both end alike, whoever of them is told to.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => child.kill(signal))
child.once('exit', (code, signal) => {
  if (name === 'run' && (args.includes('--help') || args.includes('-h'))) {
    process.stdout.write(`\nOther benchmarks: ${[...benchmarks.keys()].join(', ')}\n`)
  }
  process.exitCode = code ?? 1
  if (signal === null) return
  process.removeAllListeners(signal)
  process.kill(process.pid, signal)
})
