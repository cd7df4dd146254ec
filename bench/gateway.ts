/**
 * Compares the CPU cost of a call through the gateway with a direct HTTP call to the app:
 *
 *   npm run bench -- gateway [--rounds <n>] [--seconds <n>] [--no-pipe]
 *
 * A node, an app and a gateway run as separate processes on 127.0.0.1. Each call sends a name of 100 letters as JSON
 * and gets it back. Each round loads both paths, in reverse order every other round. Figures are medians of the rounds,
 * and ratios are quotients of those medians. CPU time covers all threads of the app and the gateway, but not the
 * callers. The last row replaces the gateway with a bare TCP proxy, to show the cost of any extra process.
 */
import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gatewayCosts } from './budgets/limits.ts'
import { coreCount, cpuTime, loadPerCore } from './cluster/proc.ts'
import { ServerProcess, eventually, freePorts } from './cluster/process.ts'
import { load } from './gateway/load.ts'
import { record } from './harness/budget.ts'
import { withDirectory } from './harness/directory.ts'
import { markdownTable, significant } from './harness/markdown.ts'
import { median, ratioRange, spread } from './harness/spread.ts'
import { scriptArgs } from './harness/usage.ts'

const mainPath = resolve('dist/src/cli/main.js')
const appPath = fileURLToPath(new URL('gateway/app.js', import.meta.url))
const pipePath = fileURLToPath(new URL('gateway/pipe.js', import.meta.url))
/** The JIT warm-up is counted in calls, because no fixed duration is reliable on a busy machine. */
const warmupCalls = 50_000

const { values } = scriptArgs('bench/gateway.ts', {
  options: {
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '2' },
    'no-pipe': { type: 'boolean', default: false },
  },
})
const [rounds, ms] = [Number(values.rounds), Number(values.seconds) * 1000]
if (!(rounds >= 1) || !(ms > 0)) {
  process.stderr.write('--rounds and --seconds are numbers above 0\n')
  process.exit(2)
}

const processes: ServerProcess[] = []
process.once('exit', () => processes.forEach((one) => void one.stop()))
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(1))

function start(name: string, ...args: string[]): ServerProcess {
  const started = new ServerProcess(name, process.execPath, args)
  processes.push(started)
  return started
}

/** Processor time of each process for one call, in microseconds. */
async function costs(of: readonly ServerProcess[], port: number, callers: number): Promise<number[]> {
  const before = of.map(({ pid }) => cpuTime(pid).total)
  const calls = await load(port, callers, ms)
  return of.map(({ pid }, at) => ((cpuTime(pid).total - (before[at] ?? 0)) * 1e6) / calls)
}

await withDirectory(async (directory) => {
  const crowd = significant(loadPerCore())
  const [nodePort, appPort = 0, gatewayPort = 0, pipePort = 0] = await freePorts(4)
  const node = `127.0.0.1:${nodePort}`
  start('node', mainPath, 'server', '--data-dir', join(directory, 'n1'), '--listen', node)
  const app = start('app', appPath, node, String(appPort))
  const gateway = start(
    'gateway',
    mainPath,
    'gateway',
    'http',
    '--endpoints',
    node,
    '--listen',
    `127.0.0.1:${gatewayPort}`,
    '--dashboard-listen',
    '127.0.0.1:0',
  )
  const pipe = start('pipe', pipePath, String(pipePort), String(appPort))
  await eventually(60_000, () => load(gatewayPort, 1, 0))
  for (const port of [appPort, gatewayPort, ...(values['no-pipe'] ? [] : [pipePort])]) {
    for (let calls = 0; calls < warmupCalls;) calls += await load(port, 100, 1_000)
  }
  const rows: string[][] = []
  const ways = [
    ...[100, 10, 1].map((callers) => ({
      goal: gatewayCosts.get(callers),
      title: String(callers),
      callers,
      between: gateway,
      port: gatewayPort,
    })),
    { goal: undefined, title: '1, through a bare pipe', callers: 1, between: pipe, port: pipePort },
  ]
  for (const { goal, title, callers, between, port } of values['no-pipe'] ? ways.slice(0, -1) : ways) {
    const measured: { own: number; ofGateway: number; ofApp: number }[] = []
    for (let round = 0; round < rounds; round++) {
      const first = round % 2 === 0 ? await costs([app], appPort, callers) : undefined
      const [ofGateway = 0, ofApp = 0] = await costs([between, app], port, callers)
      const [own = 0] = first ?? (await costs([app], appPort, callers))
      measured.push({ own, ofGateway, ofApp })
    }
    const times = (part: keyof (typeof measured)[number]): number[] => measured.map((one) => one[part])
    const both = measured.map(({ ofGateway, ofApp }) => ofGateway + ofApp)
    const ratios = ratioRange(both, times('own'))
    const cells = [times('own'), times('ofGateway'), times('ofApp'), both].map((us) => `${significant(median(us))} µs`)
    const verdict = goal === undefined ? '' : record(goal, ratios, `${cells[3]} to ${cells[0]}`)
    rows.push([title, ...cells, spread(ratios), verdict])
  }
  const mostKb = Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${gateway.pid}/status`, 'latin1'))?.[1])
  const head = ['callers', "at the app's own HTTP", 'the gateway', 'the app behind it', 'both', 'ratio', 'goal']
  const mostMb = (mostKb * 1024) / 1e6
  process.stdout.write(
    `Node ${process.version}, ${coreCount()} cores; ${crowd} runnable processes per core before; medians of ${rounds} rounds\n\n` +
      `${markdownTable(head, rows)}\n\n` +
      `The gateway took ${significant(mostMb)} MB at most.\n`,
  )
  await Promise.all(processes.map((one) => one.stop()))
})
