/** Tests failover with a thousand TLS clients, which all reconnect to the surviving members at once. */
import { join } from 'node:path'
import { reactions } from '../../../bench/budgets/limits.ts'
import { expect, isBft, recordFigure, sleep, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import { SecureCluster, names } from './secure-cluster.ts'
import { ClientGroup } from './client-group.ts'
import { EtcdFiles } from './etcd-files.ts'

/** How long after the kill the cluster is watched for further elections. */
const watchedMs = 8_000
/** How many clients one process has. */
const processClients = 450

export async function failover(report: Report, directory: string, isShort: boolean): Promise<void> {
  const [count, grpcCount] = isShort ? [200, 20] : [1_000, 100]
  report.section(`${isBft() ? 'a member' : 'the leader'} is killed with ${count} clients, ${grpcCount} of them gRPC's`)
  const closed = await SecureCluster.start({ directory: join(directory, 'failover') })
  const { cluster, owner, asOwner } = closed
  const shared = { endpoints: cluster.endpoints(), pauseMs: 0 } as const
  const crowds = [new ClientGroup({ ...shared, kind: 'etcd3', clients: grpcCount, prefix: 'shop/grpc/' })]
  for (let left = count - grpcCount, at = 0; left > 0; left -= processClients, at++) {
    crowds.push(
      new ClientGroup({ ...shared, kind: 'ours', clients: Math.min(left, processClients), prefix: `shop/ours-${at}/` }),
    )
  }
  try {
    await report.check('all connect', async () => {
      const invite = await owner.invite(`invite --service shop/billing ${asOwner}`)
      await Promise.all(crowds.map((crowd) => crowd.order({ kind: 'connect', invite, identities: 'one' })))
    })
    await closed.role('app', 'app/')
    const files = await EtcdFiles.write(await closed.laptop('ada', 'app'))
    const leader = await cluster.whole(names)
    const rest = names.filter((name) => name !== leader)
    const termBefore = (await cluster.status(leader))?.term ?? 0
    const reads = new Reads(files)
    await sleep(1_000)

    const killedMs = performance.now()
    await cluster.server(leader).kill()
    const leading = leaderAmong(cluster, rest)
    const served = Promise.all(crowds.map((crowd) => crowd.order({ kind: 'ask' })))
    await report.check('all are served', async () => {
      const all = await served
      const tookMs = performance.now() - killedMs
      const [grpc, ...others] = all.map(({ worstMs }) => worstMs)
      const processorMs = all.reduce((sum, one) => sum + one.processorMs, 0)
      const told =
        `ours took ${Math.max(...others).toFixed(0)} ms, gRPC's ${grpc?.toFixed(0)} ms, ` +
        `with ${processorMs.toFixed(0)} ms of processor time in the clients`
      recordFigure(reactions.encryptedFailover, tookMs, told)
      return told
    })
    const leaderMs = await leading
    // Clients move to the new leader for some seconds, which must not cost another election.
    await sleep(watchedMs - Math.min(watchedMs, performance.now() - killedMs))
    // BFT has no elections.
    if (!isBft())
      await report.check('one leader is elected, and it stays', async () => {
        const status = await until('a survivor answers', () => cluster.status(rest[0] ?? ''))
        // A split vote uses up a term and elects nobody, so the terms that had a leader are counted.
        const terms = termsWithLeader(cluster, rest).filter((term) => term > termBefore)
        const isOne = terms.length === 1 && terms[0] === status.term
        expect(isOne, `the term was ${termBefore} and is ${status.term}, with leaders in the terms ${terms.join(', ')}`)
        return `a leader after ${(leaderMs - killedMs).toFixed(0)} ms`
      })
    await report.check('an etcdctl get each second fails at most until there is a new leader', async () => {
      const all = await reads.stop()
      const late = all.filter(({ startMs, err }) => err !== '' && startMs > leaderMs)
      expect(late.length === 0, () => `${late.length} failed later:\n${late.map(({ err }) => err).join('\n')}`)
      return `${all.length} gets, ${all.filter(({ err }) => err !== '').length} failed`
    })
  } finally {
    for (const crowd of crowds) crowd.close()
    await cluster.close()
  }
}

/** Resolves with the time at which one of these servers leads. */
async function leaderAmong(cluster: Cluster, rest: readonly string[]): Promise<number> {
  const leads = async (): Promise<boolean> => {
    const all = await Promise.all(rest.map((name) => cluster.status(name)))
    return all.some((one) => one?.role === 'leader')
  }
  await until('there is a leader', leads, { everyMs: 50 })
  return performance.now()
}

/** The terms in which one of these servers has logged a leader. */
function termsWithLeader(cluster: Cluster, servers: readonly string[]): number[] {
  const lines = servers.flatMap((name) => cluster.server(name).stderr.split('\n'))
  const terms = lines
    .filter((line) => /elected as leader|following a leader/.test(line))
    .map((line) => Number(JSON.parse(line).term))
  return [...new Set(terms)]
}

interface Read {
  readonly startMs: number
  /** Empty if it was answered. */
  readonly err: string
}

/** Reads once a second with `etcdctl`, each time as a new process. */
class Reads {
  private readonly made: Promise<Read>[] = []
  private readonly files: EtcdFiles
  private readonly timer: NodeJS.Timeout

  constructor(files: EtcdFiles) {
    this.files = files
    this.timer = setInterval(() => this.read(), 1_000)
  }

  /** Reads once more, so that at least one read begins after all that has happened so far. */
  stop(): Promise<readonly Read[]> {
    clearInterval(this.timer)
    this.read()
    return Promise.all(this.made)
  }

  private read(): void {
    const startMs = performance.now()
    const read = this.files.ctl(['get', 'app/x'])
    this.made.push(read.then(({ code, err }) => ({ startMs, err: code === 0 ? '' : err || `exit code ${code}` })))
  }
}
