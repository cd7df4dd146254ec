/** Measures the time and the peak memory of short processes that use the package, beyond those of Node itself. */
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { openNode } from '../../src/index.ts'
import { median } from '../harness/spread.ts'

export interface Cost {
  readonly ms: number
  readonly megabytes: number
}

export interface ProcessCosts {
  readonly node: Cost
  /** For each kind of process, what it costs with each package beyond `node`. */
  readonly kinds: readonly (readonly [name: string, costs: readonly Cost[]])[]
}

/** `maxRSS` would not do, because a process inherits that figure from its parent. */
const probe = `const fs = require('node:fs')
process.on('exit', () => fs.writeSync(2, fs.readFileSync('/proc/self/status')))`

const program = (code: string): string[] => ['--input-type=module', '--eval', code]

function kindsOf(address: string): Readonly<Record<string, readonly string[]>> {
  const putting = "await one.store.put('key', 'value'); await one.close()"
  return {
    '`nitrostate --version`': ['dist/src/cli/main.js', '--version'],
    '`nitrostate put`': ['dist/src/cli/main.js', 'put', 'key', 'value', '--endpoints', address],
    'import of `nitrostate/client`': program("import 'nitrostate/client'"),
    '`connect()` and a put': program(
      `import { connect } from 'nitrostate/client'; const one = await connect({ endpoints: ['${address}'] }); ${putting}`,
    ),
    '`openNode()` and a put': program(
      `import { openNode } from 'nitrostate'; const one = await openNode(); ${putting}`,
    ),
  }
}

/** `roots` are the folders of the packages, which take turns. A first round fills the caches, and does not count. */
export async function measureProcesses(
  roots: readonly string[],
  rounds: number,
  directory: string,
): Promise<ProcessCosts> {
  const probePath = join(directory, 'probe.cjs')
  writeFileSync(probePath, probe)
  const run = async (cwd: string, args: readonly string[]): Promise<Cost> => {
    const env = { HOME: directory, TMPDIR: directory }
    const startMs = performance.now()
    const { stderr } = await promisify(execFile)(process.execPath, ['--require', probePath, ...args], { cwd, env })
    return { ms: performance.now() - startMs, megabytes: (Number(/^VmHWM:\s*(\d+)/m.exec(stderr)?.[1]) * 1024) / 1e6 }
  }
  await using server = await openNode({ name: 'n1', listen: '127.0.0.1:0' })
  const bare: Cost[] = []
  const kinds = Object.entries(kindsOf(server.address)).map(([name, args]) => ({
    name,
    args,
    runs: roots.map((): Cost[] => []),
  }))
  for (let round = 0; round <= rounds; round++) {
    bare.push(await run(directory, program('0')))
    for (const { args, runs } of kinds) for (const [at, root] of roots.entries()) runs[at]?.push(await run(root, args))
  }
  const node = medianBeyond({ ms: 0, megabytes: 0 }, bare.slice(1))
  return { node, kinds: kinds.map(({ name, runs }) => [name, runs.map((costs) => medianBeyond(node, costs.slice(1)))]) }
}

function medianBeyond(base: Cost, costs: readonly Cost[]): Cost {
  return {
    ms: median(costs.map(({ ms }) => ms)) - base.ms,
    megabytes: median(costs.map(({ megabytes }) => megabytes)) - base.megabytes,
  }
}
