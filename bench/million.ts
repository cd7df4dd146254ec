/**
 * Benchmarks a durable node with a million keys: the time to load them, their memory, saving a snapshot, and a cold
 * start.
 *
 *   npm run bench -- million [--keys 1000000 --key-bytes 64 --value-bytes 256 --overwrites 100000] [--expiring]
 *
 * With `--expiring`, it measures a second time with keys that have a day to live, and prints the ratios.
 *
 * Each part runs in its own process, so that leftovers of the load are not counted as the node's memory. It needs about
 * 1.5 GB of disk in the temporary directory.
 */
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { coreCount, loadPerCore } from './cluster/proc.ts'
import { withDirectory } from './harness/directory.ts'
import { significant } from './harness/markdown.ts'
import { scriptArgs } from './harness/usage.ts'
import { runPart } from './million/parts.ts'
import type { LoadedPart, Plan, StartedPart } from './million/parts.ts'
import { millionTable } from './million/report.ts'

const { values } = scriptArgs('bench/million.ts', {
  options: {
    keys: { type: 'string', default: '1000000' },
    'key-bytes': { type: 'string', default: '64' },
    'value-bytes': { type: 'string', default: '256' },
    overwrites: { type: 'string', default: '100000' },
    expiring: { type: 'boolean', default: false },
    part: { type: 'string' },
    'data-dir': { type: 'string', default: '' },
  },
})
const plan: Plan = {
  keys: Number(values.keys),
  keyBytes: Number(values['key-bytes']),
  valueBytes: Number(values['value-bytes']),
  overwrites: Number(values.overwrites),
}

if (values.part === undefined) await withDirectory(measure)
else process.stdout.write(JSON.stringify(await runPart(values.part, values['data-dir'], plan)))

async function measure(directory: string): Promise<void> {
  process.stdout.write(
    `${coreCount()} cores, node ${process.version}; ${significant(loadPerCore())} runnable processes per core before\n`,
  )
  const dataDir = join(directory, 'node')
  const empty = (await inProcess('start', join(directory, 'empty'))) as StartedPart
  const loaded = (await inProcess('load', dataDir)) as LoadedPart
  const started = (await inProcess('start', dataDir)) as StartedPart
  if (started.keys !== plan.keys) throw new Error(`${started.keys} keys came back of ${plan.keys}`)
  process.stdout.write(`\n${millionTable(plan, empty, loaded, started)}\n`)
  if (!values.expiring) return
  const expiring = (await inProcess('load-expiring', join(directory, 'expiring'))) as LoadedPart
  const restarted = (await inProcess('start', join(directory, 'expiring'))) as StartedPart
  process.stdout.write(`\nWith a time to live\n\n${millionTable(plan, empty, expiring, restarted)}\n\n`)
  const ratios = {
    'rate of new keys': loaded.seconds / expiring.seconds,
    'rate of overwrites': expiring.overwritten.perSecond / loaded.overwritten.perSecond,
    'resident memory after loading': expiring.memory.residentBytes / loaded.memory.residentBytes,
    'resident memory after a start': restarted.memory.residentBytes / started.memory.residentBytes,
  }
  for (const [what, ratio] of Object.entries(ratios))
    process.stdout.write(`${what}: ${significant(ratio)}x of plain keys\n`)
}

/** Runs a part and returns what it measured. */
function inProcess(part: string, dataDir: string): Promise<unknown> {
  const own = ['--expose-gc', fileURLToPath(import.meta.url), ...process.argv.slice(2)]
  const child = spawn(process.execPath, [...own, '--part', part, '--data-dir', dataDir], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  let output = ''
  child.stdout.on('data', (chunk: Buffer) => void (output += chunk.toString()))
  return new Promise((resolve, reject) => {
    child.once('error', reject)
    child.once('close', (code, signal) => {
      if (code === 0) resolve(JSON.parse(output))
      else reject(new Error(`${part} ended with ${code ?? signal}`))
    })
  })
}
