/** A client and a service run on while a restored cluster takes their addresses. */
import { join } from 'node:path'
import { messageOf, silentLogger } from '../../../base/index.ts'
import type { Logger } from '../../../base/index.ts'
import { connect } from '../../../src/client/index.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import { Cluster, expect, nitrostate, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'
import { firstRevisionFlags } from '../harness/restoring.ts'

const names = ['n1', 'n2', 'n3']

/** Connects a client that holds a lock and a watch. */
async function holder(cluster: Cluster, name: string) {
  const client = await connect({ endpoints: cluster.endpoints(), name })
  const lock = await client.sync.lock(name, { session: await client.session({ ttlMs: 600_000 }) })
  const watch = { outcome: '' }
  const next = client.store.watch({ prefix: 'watched/' })[Symbol.asyncIterator]().next()
  next.then(
    () => (watch.outcome = 'an event'),
    (error: { code: string }) => (watch.outcome = error.code),
  )
  const put = (): Promise<string> => client.store.put('k', name, { timeoutMs: 3_000 }).then(() => 'written', messageOf)
  return { client, lock, watch, put }
}

export async function clients(report: Report, directory: string): Promise<void> {
  report.section('clients outlive their cluster')
  const cluster = await Cluster.make({ directory, founders: names, hasLiar: false })
  const errors: string[] = []
  const logger: Logger = { ...silentLogger, error: ({ reason }) => errors.push(String(reason)), child: () => logger }
  const app = createApp({ name: 'greeter', cluster: cluster.endpoints(), logger }).handle({ hello: () => 'hello' })
  const opened: { close(): Promise<void> }[] = [app]
  const run = async (args: readonly string[]): Promise<void> => {
    const { code, err } = await nitrostate(args)
    expect(code === 0, err)
  }
  try {
    await cluster.startWhole(names)
    await app.start()
    const backup = join(directory, 'backup.snap')
    await run(['snapshot', 'save', backup, '--endpoints', cluster.at('n1').address])
    const own = await holder(cluster, 'own')
    opened.push(own.client)
    await Promise.all(names.map((name) => cluster.server(name).kill()))
    for (const name of names) cluster.wipe(name)
    const revision = firstRevisionFlags()
    await Promise.all(names.map((name) => run(['snapshot', 'restore', backup, ...revision, ...cluster.command(name)])))
    cluster.start('n1')
    await cluster.server('n1').wrote(/waiting to form the cluster/)
    // Meanwhile the clients find a node that belongs to no cluster yet.
    await own.put()
    for (const name of ['n2', 'n3']) cluster.start(name)
    const fresh = await cluster.client()
    await until('the restored cluster takes a write', () => fresh.store.put('watched/1', 'x'))

    await report.check('a lock is lost before its time, and its next holder has a higher token', async () => {
      await until('the lock is lost', () => own.lock.signal.aborted)
      expect((await fresh.sync.lock('own')).token > own.lock.token, 'the token has not risen')
    })

    await report.check('requests and watches fail with WrongCluster, and a service logs what to do', async () => {
      await until('the watch ends', () => own.watch.outcome !== '')
      expect(own.watch.outcome === 'WrongCluster', `the watch got ${own.watch.outcome}`)
      expect((await own.put()).includes('restart this program'), 'the write was not refused with advice')
      await until('the service logs an error', () => errors.some((line) => line.includes('restart this program')))
    })
  } finally {
    await Promise.allSettled(opened.map((one) => one.close()))
    await cluster.close()
  }
}
