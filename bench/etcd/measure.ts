/**
 * Runs one round of a load in the etcd comparison, and measures throughput, latency, memory and the CPU time of servers
 * and generator.
 */
import { systemClock } from '../../base/index.ts'
import { startLoad } from '../../src/cli/index.ts'
import { coreCount, cpuTime, residentBytes } from '../cluster/proc.ts'
import type { Member, Target } from '../cluster/target.ts'
import type { Driver, RaceLoad } from './loads.ts'

/** A cluster together with the protocol that drives it. */
export interface Subject {
  /** The name shown in reports. */
  readonly name: string
  readonly target: Target
  readonly open: (load: RaceLoad) => Promise<Driver>
}

/** The results of one load in one round. CPU times are in seconds per 1000 operations, over all threads. */
export interface Figures {
  readonly perSecond: number
  readonly p50Ms: number
  readonly p99Ms: number
  readonly failed: number
  readonly leaderCpu: number
  /** Of both followers. */
  readonly followersCpu: number
  readonly serversCpu: number
  readonly generatorCpu: number
  /** The generator's part of the CPU time that it and the servers used. */
  readonly generatorShare: number
  /** The part of one core that the generator used: it has one thread for all its clients. */
  readonly generatorCore: number
  /** CPU time of generator and servers as a fraction of all cores. The rest was idle or used by other processes. */
  readonly machineShare: number
  readonly leaderBytes: number
  /** Of the larger follower. */
  readonly followerBytes: number
}

const answerMs = 60_000

/** Measures one load after a warm-up; undefined if the leader changed meanwhile. Throws if requests are never answered. */
export async function measureLoad(subject: Subject, load: RaceLoad, times: Times): Promise<Figures | undefined> {
  const { members } = subject.target
  const leader = await subject.target.leader()
  const driver = await subject.open(load)
  const drive = (durationMs: number): ReturnType<typeof startLoad>['result'] => {
    const send = (_: number, client: number): Promise<unknown> => driver.send(client)
    const started = startLoad({ clients: load.clients, total: undefined, durationMs, clock: systemClock, send })
    return withDeadline(started.result, durationMs + answerMs, `${subject.name}, ${load.title}`)
  }
  try {
    await drive(times.warmupMs)
    const before = members.map(({ pid }) => cpuTime(pid).total)
    const generatorBefore = process.cpuUsage()
    const { latency, elapsedMs, errors } = await drive(times.measureMs)
    const generator = process.cpuUsage(generatorBefore)
    const spent = members.map(({ pid }, at) => cpuTime(pid).total - (before[at] ?? 0))
    if ((await subject.target.leader()) !== leader) return undefined
    const generatorSeconds = (generator.user + generator.system) / 1e6
    const leads = ({ name }: Member): boolean => name === leader
    const leaderSeconds = spent[members.findIndex(leads)] ?? Number.NaN
    const serversSeconds = spent.reduce((sum, seconds) => sum + seconds, 0)
    const perThousand = (seconds: number): number => (seconds * 1000) / latency.count
    return {
      perSecond: (latency.count * 1000) / elapsedMs,
      p50Ms: latency.percentile(50) / 1000,
      p99Ms: latency.percentile(99) / 1000,
      failed: [...errors.values()].reduce((sum, count) => sum + count, 0),
      leaderCpu: perThousand(leaderSeconds),
      followersCpu: perThousand(serversSeconds - leaderSeconds),
      serversCpu: perThousand(serversSeconds),
      generatorCpu: perThousand(generatorSeconds),
      generatorShare: generatorSeconds / (generatorSeconds + serversSeconds),
      generatorCore: (generatorSeconds * 1000) / elapsedMs,
      machineShare: ((generatorSeconds + serversSeconds) * 1000) / elapsedMs / coreCount(),
      ...(await memoryOf(subject.target, leader)),
    }
  } finally {
    await driver.close()
  }
}

/** Resident memory of the leader, and of the larger follower. */
export async function memoryOf(
  target: Target,
  known?: string,
): Promise<Pick<Figures, 'leaderBytes' | 'followerBytes'>> {
  const leader = known ?? (await target.leader())
  const most = (leads: boolean): number =>
    Math.max(...target.members.filter(({ name }) => (name === leader) === leads).map(({ pid }) => residentBytes(pid)))
  return { leaderBytes: most(true), followerBytes: most(false) }
}

/** The durations of a run's two phases. */
export interface Times {
  readonly warmupMs: number
  readonly measureMs: number
}

/** Rejects if the load has not ended after `timeoutMs`, which means that a response or event was lost. */
async function withDeadline<T>(result: Promise<T>, timeoutMs: number, name: string): Promise<T> {
  let timer: NodeJS.Timeout | undefined
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`${name}: a request was never answered`)), timeoutMs)
  })
  try {
    return await Promise.race([result, late])
  } finally {
    clearTimeout(timer)
  }
}
