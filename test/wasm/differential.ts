/**
 * `npm run wasm -- differential [--node <path>,<path>] [--modules <n>] [--seed <n>]`: runs random modules on each Node,
 * with V8's default compilers, with Liftoff alone and with TurboFan alone. Prints one digest of results, codes, fuel,
 * globals and memory, or the differences. Half of the modules are also compared with their uninstrumented originals.
 */
import { createHash } from 'node:crypto'
import { scriptArgs } from '../../bench/harness/usage.ts'
import { Child, compilers, nodesOf } from './children.ts'
import type { Observation } from './observe.ts'

const { values } = scriptArgs('test/wasm/differential.ts', {
  options: {
    node: { type: 'string', default: process.execPath },
    modules: { type: 'string', default: '2000' },
    seed: { type: 'string', default: '1' },
  },
})
const [modules, seed] = [Number(values.modules), Number(values.seed)]
if (!Number.isSafeInteger(modules) || modules < 1 || !Number.isSafeInteger(seed)) {
  process.stderr.write('--modules and --seed take whole numbers; see --help\n')
  process.exit(2)
}

const print = (line: string): void => void process.stdout.write(`${line}\n`)
const digestOf = (lines: readonly string[]): string =>
  createHash('sha256').update(lines.join('\n')).digest('hex').slice(0, 32)
const runs: { readonly name: string; readonly lines: readonly string[] }[] = []
const child = new Child('differential-child.ts')
try {
  for (const node of nodesOf(values.node)) {
    for (const [compiler, flags] of Object.entries(compilers)) {
      runs.push({ name: `${node}, ${compiler}`, lines: child.run(node, flags, [String(seed), String(modules)]) })
    }
  }
} finally {
  child.close()
}

const first = runs[0]?.lines ?? []
const failed = Array.from({ length: modules }, (_, at) => at).filter((at) =>
  runs.some(({ lines }) => lines[at] !== first[at] || lines[at]?.startsWith('[') !== true),
)
for (const at of failed.slice(0, 3)) {
  print(`FAIL seed ${seed + at}`)
  for (const line of new Set(runs.map(({ lines }) => lines[at]))) {
    print(`  ${runs.flatMap(({ name, lines }) => (lines[at] === line ? [name] : [])).join('; ')}:\n    ${line}`)
  }
}
const calls = first.flatMap((line) => (line.startsWith('[') ? (JSON.parse(line) as Observation[]).slice(1) : []))
const ends = [...new Set(calls.map(({ end }) => end))].map(
  (end) => `${calls.filter((one) => one.end === end).length} ${end}`,
)
print(
  `${calls.length} calls: ${ends.join(', ')}; ${calls.filter((one) => one.isCompared).length} compared with the plain module`,
)
if (failed.length === 0) print(`digest ${digestOf(first)} in all ${runs.length} runs`)
else for (const { name, lines } of runs) print(`digest ${digestOf(lines)} ${name}`)
print(`${modules - failed.length} passed, ${failed.length} failed`)
if (failed.length > 0) process.exitCode = 1
