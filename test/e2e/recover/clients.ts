/** Clients of this build and of release 0.2.0, and a service, run on while a restored cluster takes their addresses. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { messageOf, silentLogger } from '../../../base/index.ts'
import type { Logger } from '../../../base/index.ts'
import { connect } from '../../../src/client/index.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import { packedReleases } from '../../compat/builds.ts'
import { unpacked } from '../../sim/run/older.ts'
import { Cluster, expect, nitrostate, until } from '../harness/index.ts'
import type { Report } from '../harness/index.ts'

const names = ['n1', 'n2', 'n3']

/** Connects a client that holds a lock and a watch. */
async function holder(connectTo: typeof connect, cluster: Cluster, name: string, ttl: number) {
  const client = await connectTo({ endpoints: cluster.endpoints(), name })
  const lock = await client.sync.lock(name, { session: await client.session({ ttl }) })
  const watch = { outcome: '' }
  const next = client.store.watch({ prefix: 'watched/' })[Symbol.asyncIterator]().next()
  next.then(
    () => (watch.outcome = 'an event'),
    (error: { code: string }) => (watch.outcome = error.code),
  )
  const put = (): Promise<string> => client.store.put('k', name, { timeoutMs: 3_000 }).then(() => 'written', messageOf)
  return { client, lock, watch, put }
}

async function olderConnect(): Promise<typeof connect | undefined> {
  const [release] = process.env['NITROSTATE_RELEASES'] ? packedReleases('0.2.0') : []
  const entry = release && pathToFileURL(join(unpacked(release), 'dist/src/client/index.js')).href
  return entry === undefined ? undefined : ((await import(entry)) as { connect: typeof connect }).connect
}

export async function clients(report: Report, directory: string, isShort: boolean): Promise<void> {
  const older = isShort ? undefined : await olderConnect()
  report.section(`clients outlive their cluster${older === undefined ? '; those of release 0.2.0 are left out' : ''}`)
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
    const own = await holder(connect, cluster, 'own', 600_000)
    const released = older && (await holder(older, cluster, 'released', 10_000))
    opened.push(own.client, ...(released === undefined ? [] : [released.client]))
    await Promise.all(names.map((name) => cluster.server(name).kill()))
    for (const name of names) cluster.wipe(name)
    await Promise.all(names.map((name) => run(['snapshot', 'restore', backup, ...cluster.command(name)])))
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
    if (released === undefined) return

    await report.check(
      'a client of release 0.2.0 does not get in, loses its lock, and is named in the log',
      async () => {
        const outcome = await released.put()
        expect(outcome !== 'written' && (await fresh.store.get('k')) === undefined, 'it has written')
        await until('the lock is lost', () => released.lock.signal.aborted)
        expect(released.watch.outcome === '', `the watch got ${released.watch.outcome}`)
        await cluster.server('n1').wrote(/"client":"released".*a client of another cluster/)
        return outcome.slice(0, 150)
      },
    )
  } finally {
    await Promise.allSettled(opened.map((one) => one.close()))
    await cluster.close()
  }
}
