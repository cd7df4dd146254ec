/** Tests operator-signed membership changes of a BFT cluster while clients write. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { Cluster, Load, ExpectedState, expect, nitrostate, until, writeCounterProgram } from '../harness/index.ts'
import type { ScenarioContext } from '../harness/index.ts'

const founders = ['n1', 'n2', 'n3', 'n4']
const writersCount = 3

export async function signedChanges({ report, directory }: ScenarioContext): Promise<void> {
  report.section('a BFT cluster of four lets one in and takes one out under load')
  mkdirSync(directory, { recursive: true })
  const key = join(directory, 'operator.key')
  const made = await nitrostate(['trust', 'operator-key', key])
  expect(made.code === 0, made.err)
  const programs = writeCounterProgram(join(directory, 'counter.mjs'))
  const args = ['--consensus', 'bft', '--operator', made.out.trim(), '--programs', programs]
  const cluster = await Cluster.make({ directory, founders, others: ['n5'], args })
  const serve = (names: readonly string[]): Promise<true> =>
    until(
      `${names.join(', ')} serve`,
      async () => {
        const all = await Promise.all(names.map((name) => cluster.status(name)))
        return all.every((one) => one?.ready === true) ? true : undefined
      },
      { timeoutMs: 30_000, why: () => cluster.tails(names) },
    )
  const member = async (...words: readonly string[]): Promise<string> => {
    const endpoints = cluster.endpoints(['n2', 'n3']).join()
    const { code, err } = await nitrostate(['member', ...words, '--endpoints', endpoints])
    return code === 0 ? 'done' : err
  }
  const promises = new ExpectedState()
  try {
    for (const name of founders) cluster.start(name)
    await serve(founders)
    const clients = await Promise.all(Array.from({ length: writersCount }, () => cluster.client(['n2', 'n3'])))
    const load = new Load(clients, promises)
    load.start()
    await load.progress(100)
    const { address } = cluster.at('n5')
    await report.check('a new member waits until the operator signs for it', async () => {
      cluster.start('n5', { join: ['n1', 'n2'] })
      await cluster.server('n5').wrote(/n5 is no member yet/)
      const refused = await member('add', 'n5', address)
      expect(/PermissionDenied/.test(refused), refused)
      return refused.split('\n', 1)[0]
    })
    await report.check('then it is let in, and serves', async () => {
      const added = await member('add', 'n5', address, '--operator-key', key)
      expect(added === 'done', added)
      await serve(['n5'])
      await load.progress(100)
    })
    await report.check('n1 is taken out and ends as removed', async () => {
      const removed = await member('remove', 'n1', '--operator-key', key)
      expect(removed === 'done', removed)
      const { code } = await cluster.server('n1').end()
      expect(code === 6 && /error: Removed: /.test(cluster.server('n1').stderr), () => cluster.server('n1').tail())
    })
    const left = ['n2', 'n3', 'n4', 'n5']
    await report.check('the others go on, also without one of them and after they were all killed', async () => {
      await load.progress(100)
      await cluster.server('n4').kill()
      await load.progress(100)
      cluster.start('n4')
      const told = await load.stop()
      await Promise.all(left.map((name) => cluster.server(name).kill()))
      for (const name of left) cluster.start(name)
      await serve(left)
      const names = (await cluster.members('n5')).map(({ name }) => name)
      expect(names.join() === left.join(), names.join())
      return told
    })
    const client = await cluster.client(left)
    await promises.put(client, 'last', 'one')
    await report.check('hashes are equal', () => cluster.hashesAgree(left))
    for (const name of left) {
      await report.check(`nothing acknowledged is lost on ${name}, nothing was done twice`, async () =>
        promises.verify(name, await cluster.contents(name)),
      )
    }
  } finally {
    await cluster.close()
  }
}
