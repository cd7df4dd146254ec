/**
 * Compares the puts of clients that sign and verify, on four BFT members, with plain puts on three Raft members. Both
 * clusters use TLS and check permissions. The aim is a tenth of Raft's rate, with ten commands in a frame.
 *
 *   npm run bench -- receipts [--rounds 5] [--seconds 3] [--warmup 2] [--connections 100] [--commands 10]
 *
 * Each connection has `--commands` callers. They get their answers together, so their next puts share a frame again.
 */
import { join } from 'node:path'
import { signedPuts } from './budgets/limits.ts'
import { pairsTable, runPairs } from './cluster/encrypted.ts'
import { fillKeys } from './cluster/measure.ts'
import { startNitrostate } from './cluster/nitrostate.ts'
import type { NitrostateOptions, NitrostateTarget } from './cluster/nitrostate.ts'
import { costTable } from './cluster/report.ts'
import { record } from './harness/budget.ts'
import { withDirectory } from './harness/directory.ts'
import { spread } from './harness/spread.ts'
import { scriptArgs } from './harness/usage.ts'

const { values } = scriptArgs('bench/receipts.ts', {
  options: {
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '3' },
    warmup: { type: 'string', default: '2' },
    connections: { type: 'string', default: '100' },
    commands: { type: 'string', default: '10' },
  },
})
const [rounds, connections, commands] = [Number(values.rounds), Number(values.connections), Number(values.commands)]
const shape = { operation: 'put', clients: commands * connections, connections } as const
const times = { warmupMs: 1000 * Number(values.warmup), measureMs: 1000 * Number(values.seconds) }

await withDirectory(async (directory) => {
  const started: NitrostateTarget[] = []
  const filled = async (name: string, more: Partial<NitrostateOptions>): Promise<NitrostateTarget> => {
    const common = { directory: join(directory, name), mainPath: 'dist/src/cli/main.js', isEncrypted: true }
    const target = await startNitrostate({ ...common, ...more })
    started.push(target)
    await fillKeys(target)
    return target
  }
  try {
    const both = [await filled('raft', {}), await filled('bft', { consensus: 'bft', isVerified: true })] as const
    const pairs = await runPairs(both, shape, times, rounds)
    const { outcomes, perSecond } = pairs
    const failed = outcomes.reduce((sum, outcome) => sum + outcome.failed, 0)
    if (failed > 0) throw new Error(`${failed} signed puts have failed`)
    const goal = commands === 10 ? `requests/s ${record(signedPuts, perSecond)}` : ''
    const lines = [
      `### Signed puts on BFT over puts on Raft, median (lowest-highest) of ${rounds} pairs`,
      pairsTable([pairs], () => goal),
      `### Signed puts by themselves: ${spread(outcomes.map((outcome) => outcome.perSecond))} a second`,
      costTable(outcomes),
    ]
    process.stdout.write(`${lines.join('\n\n')}\n`)
  } finally {
    await Promise.all(started.map((target) => target.stop()))
  }
})
