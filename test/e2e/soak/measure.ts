/** Measures memory, disk, descriptors and latency at the end of a round of the soak. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { build } from 'esbuild'
import { soak } from '../../../bench/budgets/limits.ts'
import { median } from '../../../bench/harness/spread.ts'
import { expect, root, until } from '../harness/index.ts'
import type { AppProcess } from '../service/app-process.ts'
import type { Deployment } from '../shop/deployment.ts'
import { directoryBytes, sizesOf } from '../volume/sizes.ts'
import type { Measurement } from './growth.ts'
import { inRestart } from './loops.ts'
import type { LoadContext } from './loops.ts'
import type { Apps } from './processes.ts'

setFlagsFromString('--expose-gc')
const collectGarbage: () => void = runInNewContext('gc')
const mebibyte = 2 ** 20

/** Resolves with the environment in which a process reports its memory on SIGUSR2. */
export async function probeEnvironment(directory: string): Promise<Record<string, string>> {
  const outfile = join(directory, 'probe.mjs')
  await build({ entryPoints: [join(root, 'bench/yjs/probe.ts')], outfile, format: 'esm' })
  return { NODE_OPTIONS: `--expose-gc --import ${pathToFileURL(outfile).href}` }
}

/** Memory and descriptors are those of the processes that last for the whole run. The clients are in this process. */
export async function measure(
  { cluster, latencies }: LoadContext,
  { services, editors }: Apps,
  shop: Deployment,
  backupFolder: string,
): Promise<Measurement[]> {
  const sample = [...latencies.take()].flatMap(([kind, durations]) => ofLatency(kind, durations))
  const member = cluster.server('n1')
  sample.push(...(await ofChild('n1', member, () => member.stderr)))
  sample.push(...(await ofChild('editors', editors, () => editors.err)))
  for (const [at, service] of services.entries())
    sample.push(...(await ofChild(`service ${at + 1}`, service, () => service.err)))
  const replica = shop.serving[0].process
  sample.push(...(await ofChild('shop', replica, () => replica.err)))
  sample.push({ name: 'disk, shop (MiB)', budget: soak.disk, value: directoryBytes(shop.dataDirs[0]) / mebibyte })
  // The buffers that one collection finds are only freed by the start of the next.
  collectGarbage()
  collectGarbage()
  const { heapUsed, external, rss } = process.memoryUsage()
  sample.push(...ofProcess('clients', process.pid, heapUsed + external, rss))
  for (const name of cluster.running) {
    const { log, state } = sizesOf(cluster, name)
    sample.push({ name: `disk, ${name} (MiB)`, budget: soak.disk, value: log + state })
  }
  sample.push({ name: 'disk, backups (MiB)', budget: soak.disk, value: directoryBytes(backupFolder) / mebibyte })
  return sample
}

async function ofChild(
  name: string,
  { pid, running }: Pick<AppProcess, 'pid' | 'running'>,
  stderr: () => string,
): Promise<Measurement[]> {
  expect(running, () => `${name} has ended:\n${stderr().slice(-2_000)}`)
  const from = stderr().length
  process.kill(pid, 'SIGUSR2')
  const reported = () => /memory \d+: (\d+) (\d+)\n/.exec(stderr().slice(from)) ?? undefined
  const [, liveBytes, residentBytes] = await until(`${name} reports its memory`, reported)
  return ofProcess(name, pid, Number(liveBytes), Number(residentBytes))
}

function ofProcess(name: string, pid: number, liveBytes: number, residentBytes: number): Measurement[] {
  return [
    { name: `heap and buffers, ${name} (MiB)`, budget: soak.liveMemory, value: liveBytes / mebibyte },
    { name: `resident memory, ${name} (MiB)`, budget: soak.residentMemory, value: residentBytes / mebibyte },
    { name: `descriptors, ${name}`, budget: soak.descriptors, value: readdirSync(`/proc/${pid}/fd`).length },
  ]
}

function ofLatency(kind: string, durations: readonly number[]): Measurement[] {
  if (kind.endsWith(inRestart))
    return [{ name: `longest latency, ${kind} (ms)`, budget: soak.tailLatency, value: Math.max(...durations) }]
  const p99 = durations.toSorted((a, b) => a - b)[Math.ceil(durations.length * 0.99) - 1]
  return [
    { name: `median latency, ${kind} (ms)`, budget: soak.medianLatency, value: median(durations) },
    { name: `p99 latency, ${kind} (ms)`, budget: soak.tailLatency, value: p99 },
  ]
}
