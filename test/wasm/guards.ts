/**
 * `npm run wasm -- guards slow|deep|large|optimized [--node <path>,<path>] [--only <pattern>]`: measures the worst modules that are known.
 * `slow`: the time of a call that uses all its fuel. `deep`: the bytes of the engine's stack for a unit of weight, with each compiler.
 * `large`: the longest slice of preparing, and the engine's time and memory. `optimized`: what TurboFan takes for one function.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { scriptArgs } from '../../bench/harness/usage.ts'
import { refusalOf } from './call-module.ts'
import { Child, compilers, nodesOf } from './children.ts'
import { deep, large, slow } from './hostile.ts'
import type { Shapes } from './hostile.ts'

const { values, positionals } = scriptArgs('test/wasm/guards.ts', {
  options: { node: { type: 'string', default: process.execPath }, only: { type: 'string', default: '' } },
  allowPositionals: true,
})
/** Without Liftoff, V8 would inline functions of any length, which it otherwise does not. */
const optimizing = [...compilers.TurboFan, '--no-wasm-inlining']
const largest = large((bytes) => refusalOf(bytes) === undefined)
const kinds: Readonly<Record<string, readonly [Shapes, ...(readonly string[])[]]>> = {
  slow: [slow, compilers.default],
  deep: [deep, compilers.Liftoff, optimizing, ['--wasm-tiering-budget=100000']],
  large: [largest, compilers.default],
  optimized: [largest, optimizing],
}

const figure = (_: string, value: unknown): unknown => (typeof value === 'number' ? Number(value.toFixed(1)) : value)
const child = new Child('guards-child.ts')
try {
  for (const [kind, [shapes, ...ways]] of Object.entries(kinds).filter(([name]) => positionals.includes(name))) {
    for (const [name, make] of Object.entries(shapes).filter(([one]) => new RegExp(values.only).test(one))) {
      const file = join(child.directory, 'module.wasm')
      writeFileSync(file, make())
      const runs = nodesOf(values.node).flatMap((node) =>
        ways.map((flags) => JSON.parse(child.run(node, flags, [kind, file]).join()) as Record<string, unknown>),
      )
      const columns = Object.keys(runs[0] ?? {}).map((column) => {
        const all = runs.map((run) => run[column])
        return `${column} ${JSON.stringify(column === 'code' ? [...new Set(all)] : all, figure)}`
      })
      process.stdout.write(`${name}: ${columns.join(', ')}\n`)
    }
  }
} finally {
  child.close()
}
