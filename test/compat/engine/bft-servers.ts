/**
 * Compatibility check of a mixed BFT cluster: servers of a release are killed under load, then restarted together with
 * servers of this build.
 */
import { join } from 'node:path'
import {
  Cluster,
  Load,
  ExpectedState,
  expect,
  nitrostate,
  until,
  writeCounterProgram,
} from '../../e2e/harness/index.ts'
import type { Report } from '../../e2e/harness/index.ts'
import type { Build, Builds } from '../builds.ts'

const founders = ['n1', 'n2', 'n3', 'n4']
const members = [...founders, 'n5']
const writes = 40
const timeoutMs = 60_000

export async function bftServers(report: Report, { released, current }: Builds, directory: string): Promise<void> {
  report.section('BFT servers of both builds')
  const key = join(directory, 'operator.key')
  const operator = (await runCommand(released, ['trust', 'operator-key', key])).trim()
  const programs = writeCounterProgram(join(directory, 'counter.mjs'))
  const args = ['--consensus', 'bft', '--operator', operator, '--programs', programs]
  const cluster = await Cluster.make({ directory, founders, others: ['n5'], args })
  const signed = ['--operator-key', key, '--endpoints', cluster.at('n2').address]
  const promises = new ExpectedState()
  let load: Load | undefined
  try {
    start(cluster, released, founders)
    cluster.start('n5', { join: founders })
    await ready(cluster, founders)
    await cluster.server('n5').wrote(/n5 is no member yet/, timeoutMs)
    await runCommand(released, ['member', 'add', 'n5', cluster.at('n5').address, ...signed])
    await ready(cluster, members)
    const writers = new Load([await cluster.client(['n2']), await cluster.client(['n3'])], promises)
    load = writers
    writers.start()
    await writers.progress(writes, timeoutMs)
    await kill(cluster, members)

    // A quorum is four of the five, so with n5 away every block needs the votes of both builds.
    await report.check('after kill -9, two members of each build make a quorum', async () => {
      start(cluster, current, ['n1', 'n2'])
      start(cluster, released, ['n3', 'n4'])
      await ready(cluster, founders)
      await writers.progress(writes, timeoutMs)
      await expectNoEvidence(cluster, founders)
    })
    await report.check('the member that was away catches up, and the others are upgraded', async () => {
      start(cluster, current, ['n5'])
      await ready(cluster, ['n5'])
      for (const name of ['n3', 'n4']) {
        await kill(cluster, [name])
        start(cluster, current, [name])
        await ready(cluster, [name])
      }
      await writers.progress(writes, timeoutMs)
      await expectNoEvidence(cluster, members)
    })
    await report.check("the operator's key still changes the members, and every write is there once", async () => {
      await runCommand(current, ['member', 'remove', 'n1', ...signed])
      await writers.progress(writes, timeoutMs)
      await writers.stop()
      const left = members.slice(1)
      for (const name of left) promises.verify(name, await cluster.contents(name, 'linearizable'))
      return `${writers.acknowledged} acknowledged writes, ${await cluster.hashesAgree(left)}`
    })
  } finally {
    await Promise.all([load?.stop(), cluster.close()])
  }
}

function start(cluster: Cluster, { main }: Build, names: readonly string[]): void {
  cluster.main = main
  for (const name of names) cluster.start(name)
}

async function kill(cluster: Cluster, names: readonly string[]): Promise<void> {
  await Promise.all(names.map((name) => cluster.server(name).kill()))
}

/** Each BFT member is its own leader, so `Cluster.whole` does not apply. Fails at once if a server has ended. */
async function ready(cluster: Cluster, names: readonly string[]): Promise<void> {
  const hasEnded = (): boolean => names.some((name) => !cluster.server(name).running)
  const areReady = async (): Promise<boolean> => {
    const all = await Promise.all(names.map((name) => cluster.status(name)))
    return all.every((status) => status?.ready === true)
  }
  const why = (): string => cluster.tails(names)
  await until(`${names.join(', ')} serve`, () => hasEnded() || areReady(), { timeoutMs, why })
  expect(!hasEnded(), () => `a server has ended:\n${why()}`)
}

/** A member that misreads its stored votes would contradict them, or send them with invalid signatures. */
async function expectNoEvidence(cluster: Cluster, names: readonly string[]): Promise<void> {
  for (const name of names) {
    const { evidence } = await (await cluster.only(name)).admin.status()
    expect(evidence?.length === 0, `${name} has the evidence ${JSON.stringify(evidence)}`)
    const metrics = await (await fetch(`http://${cluster.at(name).address}/metrics`)).text()
    const cutOff = /^nitrostate_bft_peers_cut_off_total (\d+)$/m.exec(metrics)?.[1]
    expect(cutOff === '0', `${name} has cut off ${cutOff} peers for wrong signatures`)
  }
}

async function runCommand({ main }: Build, args: readonly string[]): Promise<string> {
  const { code, out, err } = await nitrostate(args, '', main)
  expect(code === 0, `nitrostate ${args.join(' ')}: exit code ${code}\n${out}${err}`)
  return out
}
