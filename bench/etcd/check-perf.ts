/**
 * Runs etcd's own load tool on a cluster, as a cross-check when our generator is the bottleneck. `etcdctl check perf
 * --load=xl` runs for a minute and offers 15,000 puts a second from 1000 clients, with keys of 256 bytes and values of
 * 1024.
 */
import { spawn, spawnSync } from 'node:child_process'
import { endedChildrenCpu, cpuTime } from '../cluster/proc.ts'
import type { Target } from '../cluster/target.ts'

/** The tool's results, and the CPU times in seconds per 1000 puts. */
export interface CheckPerf {
  readonly system: string
  readonly perSecond: number
  readonly slowestSeconds: number
  readonly stddevSeconds: number
  readonly serversCpu: number
  readonly generatorCpu: number
}

const seconds = 60

/** Whether the tool is installed. */
export function hasEtcdctl(): boolean {
  return spawnSync('etcdctl', ['version'], { env: environment() }).status === 0
}

/** Runs the tool once against `address`. Throws if it prints no figures or reports too many errors. */
export async function runCheckPerf(system: string, { members }: Target, address: string): Promise<CheckPerf> {
  const serversSeconds = (): number => members.reduce((sum, { pid }) => sum + cpuTime(pid).total, 0)
  const serversBefore = serversSeconds()
  const toolBefore = endedChildrenCpu()
  const text = await outputOf(['--endpoints', address, 'check', 'perf', '--load=xl'])
  if (text.includes('too many errors')) throw new Error(`etcdctl check perf on ${system}: ${text.slice(-500)}`)
  // Between label and number the tool prints "is", or for a failed check "too low:", "too long:" or "too high:".
  const figure = (pattern: RegExp): number => {
    const [, digits] = pattern.exec(text) ?? []
    if (digits === undefined) throw new Error(`etcdctl check perf on ${system}: ${text.slice(-500)}`)
    return Number(digits)
  }
  const perSecond = figure(/Throughput[a-z :]* (\d+) writes\/s/)
  const thousands = (perSecond * seconds) / 1000
  return {
    system,
    perSecond,
    slowestSeconds: figure(/Slowest request took[a-z :]* ([\d.]+)/),
    stddevSeconds: figure(/Stddev[a-z :]* ([\d.]+)/),
    serversCpu: (serversSeconds() - serversBefore) / thousands,
    generatorCpu: (endedChildrenCpu() - toolBefore) / thousands,
  }
}

/**
 * Returns the tool's whole output. The exit code is ignored, because it is also non-zero when a figure misses the
 * tool's thresholds.
 */
function outputOf(args: readonly string[]): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn('etcdctl', args, { stdio: ['ignore', 'pipe', 'pipe'], env: environment() })
    let text = ''
    const keep = (chunk: Buffer): void => void (text += chunk.toString())
    child.stdout.on('data', keep)
    child.stderr.on('data', keep)
    child.once('error', reject)
    child.once('close', () => resolve(text))
  })
}

function environment(): NodeJS.ProcessEnv {
  const others = Object.entries(process.env).filter(([name]) => !name.startsWith('ETCDCTL_'))
  return { ...Object.fromEntries(others), ETCDCTL_API: '3' }
}
