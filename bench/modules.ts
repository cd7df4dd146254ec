/**
 * Benchmarks deployed WebAssembly programs: metered against unmetered code, a counter in C against one in TypeScript,
 * and the event loop lag (late ticks) of three servers while modules are deployed and first called.
 *
 *   npm run bench -- modules [--only metering,counter,ticks --rounds 7 --deploys 3]
 *
 * Needs clang and lld, and for the ticks a rustc with the target wasm32-unknown-unknown.
 */
import { performance } from 'node:perf_hooks'
import { setTimeout as delay } from 'node:timers/promises'
import type { Client } from '../src/client/index.ts'
import { modules as goals } from './budgets/limits.ts'
import { openClients, startNitrostate } from './cluster/nitrostate.ts'
import { coreCount, loadPerCore } from './cluster/proc.ts'
import { record } from './harness/budget.ts'
import type { Budget } from './harness/budget.ts'
import { withDirectory } from './harness/directory.ts'
import { markdownTable, significant } from './harness/markdown.ts'
import { median, ratioRange, spread } from './harness/spread.ts'
import { scriptArgs } from './harness/usage.ts'
import { callsPerEntry, deployedAndInCode, meteredAndPlain } from './modules/calls.ts'
import { compiled, counters } from './modules/compile.ts'
import type { Pair } from './modules/pairs.ts'
import { delaysDuring } from './modules/ticks.ts'
import type { Delays } from './modules/ticks.ts'

const parts = { metering, counter, ticks }
const { values } = scriptArgs('bench/modules.ts', {
  options: {
    only: { type: 'string', default: Object.keys(parts).join(',') },
    rounds: { type: 'string', default: '7' },
    deploys: { type: 'string', default: '3' },
    server: { type: 'string', default: 'dist/src/cli/main.js' },
  },
})
const [rounds, deploys, only] = [Number(values.rounds), Number(values.deploys), values.only.split(',')]
const rows: string[][] = []

if (
  ![rounds, deploys].every((n) => Number.isInteger(n) && n > 0) ||
  !only.every((part) => Object.hasOwn(parts, part))
) {
  process.stderr.write(
    'usage: npm run bench -- modules [--only metering,counter,ticks] [--rounds <n>] [--deploys <n>]\n',
  )
  process.exit(2)
}
console.log(
  `${coreCount()} cores, node ${process.version}; ${significant(loadPerCore())} runnable processes per core before`,
)
console.log('Medians (lowest-highest).\n')
await withDirectory(async (directory) => {
  for (const [name, part] of Object.entries(parts)) if (only.includes(name)) await part(directory)
})
console.log(markdownTable(['', 'figure', 'beside it', 'goal'], rows))

function metering(directory: string): void {
  const module = compiled('bench/modules/work.c', directory)
  addPairs(goals.sieve, meteredAndPlain(module, 'sieve', rounds))
  addPairs('metered calls of functions: fib', meteredAndPlain(module, 'fib', rounds))
  addPairs('metered integers', meteredAndPlain(module, 'integers', rounds))
}

function counter(directory: string): void {
  addPairs(goals.counter, deployedAndInCode(compiled(counters.c, directory), rounds), callsPerEntry)
}

async function ticks(directory: string): Promise<void> {
  const modules = [
    compiled(counters.c, directory),
    compiled(counters.rust, directory),
    compiled('bench/modules/large.rs', directory, '-C', 'link-arg=--no-gc-sections'),
  ]
  const cluster = await startNitrostate({ directory, mainPath: values.server })
  try {
    await using client = (await openClients(cluster.addresses, 1))[0] as Client
    // Let the new servers finish their own JIT compilation.
    await delaysDuring(cluster, () => delay(2_000))
    const idle: Delays[] = []
    const deployed = modules.map((): (Delays & { readonly ms: number })[] => [])
    for (let round = 0; round < deploys; round++) {
      idle.push(await delaysDuring(cluster, () => delay(2_000)))
      for (const [at, module] of modules.entries()) {
        const [name, startedMs] = [`counter-${round}-${at}`, performance.now()]
        const delays = await delaysDuring(cluster, async () => {
          await client.admin.deployProgram(name, module)
          await client.programs.call(name, 'add', { key: 'visits', by: 1 })
        })
        deployed[at]?.push({ ...delays, ms: performance.now() - startedMs })
      }
    }
    addDelays('idle servers', idle)
    for (const [at, all] of deployed.entries()) {
      const answered = `; first answer after ${spread(
        all.map(({ ms }) => ms / 1000),
        ' s',
      )}`
      addDelays(`deploying ${significant((modules[at]?.length ?? 0) / 1000)} kB`, all, answered)
    }
    const worstMs = Math.max(...deployed.flat().map(({ tickMs }) => tickMs))
    const remark = `idle: ${Math.max(...idle.map(({ tickMs }) => tickMs))} ms`
    rows.push([goals.ticks.name, `${worstMs} ms`, remark, record(goals.ticks, [worstMs], remark)])
  } finally {
    await cluster.stop()
  }
}

function addDelays(name: string, all: readonly Delays[], more = ''): void {
  const of = (field: keyof Delays): string =>
    spread(
      all.map((one) => one[field]),
      ' ms',
    )
  rows.push([`${name}: latest tick`, of('tickMs'), `thread busy between two answers ${of('busyMs')}${more}`, ''])
}

function addPairs(goal: Budget | string, pairs: readonly Pair[], calls = 1): void {
  const times = (side: keyof Pair): number[] => pairs.map((pair) => pair[side])
  const ratios = ratioRange(times('ours'), times('other'))
  const micros = (side: keyof Pair): string => significant((1000 * median(times(side))) / calls)
  const remark = `${micros('ours')} µs against ${micros('other')}`
  if (typeof goal === 'string') rows.push([goal, spread(ratios, 'x'), remark, ''])
  else rows.push([goal.name, spread(ratios, 'x'), remark, record(goal, ratios, remark)])
}
