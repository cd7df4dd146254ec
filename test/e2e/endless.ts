/** Tests methods that never end, on real servers and in an application that embeds a node. */
import { join } from 'node:path'
import { isNitroError } from '../../base/index.ts'
import { Cluster, consensusArgs, expect, main, nitrostate, root, until } from './harness/index.ts'

const folder = join(root, 'test/e2e/endless')

async function expectInterrupted(cluster: Cluster, method: string): Promise<void> {
  const client = await cluster.client(cluster.running, 60_000)
  const answer = await client.programs.call('pages', method, null).catch((error: unknown) => error)
  expect(isNitroError(answer, 'CallInterrupted'), () => `${String(answer)}\n${cluster.tails(cluster.running)}`)
  await client.store.put('key', method)
}

async function allReady(cluster: Cluster): Promise<void> {
  for (const name of cluster.running) await until(`${name} is ready`, async () => (await cluster.status(name))?.ready)
}

function skipCommand(cluster: Cluster, name: string): Promise<string> {
  return until(
    `${name} names the call`,
    async () => /program skip \d+ \d+/.exec((await cluster.status(name))?.waiting ?? '')?.[0],
  )
}

async function restartAfterExit(cluster: Cluster, name: string): Promise<void> {
  const { code } = await cluster.server(name).end()
  await cluster.server(name).wrote(/does not end \(late\.\w+, entry \d+/)
  expect(code === 1, `${name} ended with ${code}`)
  cluster.start(name)
}

await main('endless', async ({ report, directory }) => {
  const make = (name: string, founders: readonly string[], ...more: string[]): Promise<Cluster> =>
    Cluster.make({
      directory: join(directory, name),
      founders,
      args: ['--programs', join(folder, 'programs.mjs'), ...more],
    })

  await report.check(
    'an application keeps its timers, globals and async context, also in a worker thread',
    async () => {
      const { code, err } = await nitrostate([], '', join(folder, 'application.mjs'))
      expect(code === 0 && err === '', `exit code ${code}: ${err}`)
    },
  )

  await report.check('standard output works after an interruption inside a write', async () => {
    const { code, err, out } = await nitrostate([], '', join(folder, 'printing.mjs'))
    expect(code === 0 && out.endsWith('still printing\n'), `exit code ${code}: ${err}`)
  })

  const kinds = ['afterAwait', 'chain', 'afterSleep', 'timer', 'immediate', 'microtask', 'tick', 'ticks', 'file']
  for (const how of [...kinds, 'allocate', 'afterAwait worker', 'chain worker']) {
    await report.check(`endless work that calls leave behind costs one restart and no change: ${how}`, async () => {
      const start = (step: string): ReturnType<typeof nitrostate> =>
        nitrostate([join(directory, how), step, ...how.split(' ')], '', join(folder, 'leaving.mjs'), {
          NODE_OPTIONS: '--max-old-space-size=256',
        })
      const first = await start('call')
      expect(first.code === 1 && first.err.includes('(late.count, entry '), `exit code ${first.code}: ${first.err}`)
      const second = await start('check')
      expect(second.code === 0, `exit code ${second.code} after the restart: ${second.err}`)
    })
  }

  await report.check('an application may block its thread while a method has left harmless work behind', async () => {
    const { code, err } = await nitrostate([], '', join(folder, 'blocking.mjs'))
    expect(code === 0, `exit code ${code}: ${err}`)
  })

  const both = await make('both', ['n1'], '--call-timeout-ms', '500')
  await report.check('an endless call that also leaves endless work behind can be skipped', async () => {
    await both.startWhole(['n1'])
    const client = await both.client(['n1'], 60_000)
    const answer = client.programs.call('late', 'spin', null).catch((error: unknown) => error)
    await restartAfterExit(both, 'n1')
    const words = [...(await skipCommand(both, 'n1')).split(' '), '--endpoints', both.at('n1').address]
    await until('the command succeeds', async () => (await nitrostate(words)).code === 0)
    expect(isNitroError(await answer, 'CallInterrupted'), String(await answer))
  })
  await both.close()

  const lone = await make('lone', ['n1'], '--call-timeout-ms', '60000')
  await report.check('a loop that allocates is interrupted before the heap is full', async () => {
    const server = lone.start('n1', { environment: { NODE_OPTIONS: '--max-old-space-size=256' } })
    await lone.whole(['n1'])
    for (let round = 0; round < 3; round++) await expectInterrupted(lone, 'allocate')
    await server.wrote(/allocate.*memory/)
  })
  await lone.close()

  for (const [consensus, size] of [
    ['raft', 3],
    ['bft', 4],
  ] as const) {
    const names = Array.from({ length: size }, (_, at) => `n${at + 1}`)
    const cluster = await make(consensus, names, '--call-timeout-ms', '1000', ...consensusArgs(consensus))
    await report.check(`${consensus}: the members skip endless calls by themselves`, async () => {
      for (const name of names) cluster.start(name)
      await allReady(cluster)
      for (const method of ['spin', 'read']) await expectInterrupted(cluster, method)
      return cluster.hashesAgree(names)
    })
    await report.check(`${consensus}: with a member down, the others obey SIGTERM and the operator`, async () => {
      const operate = async (): Promise<void> => {
        await skipCommand(cluster, 'n2')
        const { code } = await cluster.server('n2').stop()
        expect(code === 0, `n2 ended with ${code}`)
        cluster.start('n2')
        const words = [...(await skipCommand(cluster, 'n2')).split(' '), '--endpoints', cluster.at('n2').address]
        await until('the command succeeds', async () => (await nitrostate(words)).code === 0)
      }
      await cluster.server('n1').kill()
      await Promise.all([expectInterrupted(cluster, 'spin'), operate()])
      cluster.start('n1')
      await allReady(cluster)
      return cluster.hashesAgree(names)
    })
    await report.check(
      `${consensus}: a loop after an await restarts the members, and its call counts once`,
      async () => {
        const client = await cluster.client(names, 60_000)
        const restarts = names.map((name) => restartAfterExit(cluster, name))
        const [first] = await Promise.all([client.programs.call('late', 'count', 'afterAwait'), ...restarts])
        const second = await client.programs.call('late', 'count', null)
        expect(first === 1 && second === 2, `the calls returned ${JSON.stringify([first, second])}`)
        await allReady(cluster)
        return cluster.hashesAgree(names)
      },
    )
    await cluster.close()
  }
})
