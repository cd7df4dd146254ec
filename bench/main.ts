/**
 * Starts a benchmark in a child process, with the Node flags that it needs:
 *
 *   npm run bench -- NAME [options]
 *
 * If the first argument is none of the names below, all arguments go to the micro-benchmarks in `run.ts`.
 */
import { spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'

/**
 * Heap flags for the benchmarks that generate heavy load, which would otherwise spend much of their time on garbage
 * collection.
 */
const heapFlags = ['--max-semi-space-size=64', '--initial-old-space-size=128']

const benchmarks = new Map<string, readonly string[]>([
  ['cluster', heapFlags],
  ['receipts', heapFlags],
  ['locks', []],
  ['redis', ['--expose-gc']],
  ['etcd', heapFlags],
  ['builds', []],
  ['interfaces', []],
  ['million', []],
  ['sessions', []],
  ['profile', []],
  ['crdt', []],
  ['peers', []],
  ['documents', []],
  ['large-documents', []],
  ['mesh', ['--expose-gc']],
  ['streams', []],
  ['adapters', []],
  ['draws', []],
  ['modules', heapFlags],
  ['programs', []],
  ['ranges', []],
  ['gateway', []],
  ['yjs', []],
  ['embedded', []],
  ['thread', []],
  ['archive', []],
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

// Forward signals to the child, and exit in the same way as it does.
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
