/** Clients of a release with a password, on a node of this build whose tokens expire or are ended. */
import { join } from 'node:path'
import { expect, until } from '../../e2e/harness/index.ts'
import type { Report } from '../../e2e/harness/index.ts'
import { load } from '../builds.ts'
import type { Builds } from '../builds.ts'

const requests = {
  'a put': (client) => client.store.put('a', '1'),
  'a read': (client) => client.store.get('a'),
  'a new watch': (client) => client.store.watch({ key: 'a' }).opened,
  'a call that reads': (client) => client.admin.hash(),
  'a call that changes': (client) => client.admin.transferLeadership('n1'),
  'a call of auth': (client) => client.auth.userList(),
}

const endings = {
  expired: async ({ auth }) => {
    const { token } = await auth.authenticate('root', 'secret')
    await until('the tokens expire', () =>
      auth.principalOf(token).then(
        () => false,
        () => true,
      ),
    )
  },
  'were all ended': ({ auth }) => auth.disable().then(() => auth.enable()),
}

export async function logins(report: Report, builds: Builds, directory: string): Promise<void> {
  const { released, current } = builds
  report.section('clients of the release log in again')
  const [{ connect }, { openNode }] = await Promise.all([load(released), load(current)])
  for (const [ending, end] of Object.entries(endings)) {
    await report.check(`no request fails, and locks and watches stay, after their tokens ${ending}`, async () => {
      const options = { name: 'n1', dataDir: join(directory, ending), authTokenTtlMs: 8_000 }
      let node = await openNode({ ...options, listen: '127.0.0.1:0' })
      const { address } = node
      const clients = []
      try {
        await node.ready()
        await node.auth.userAdd('root', { password: 'secret' })
        await node.auth.userGrantRole('root', 'root')
        // The first invite creates the authority, which would otherwise change the key for tokens at some moment.
        await node.trust.invite({ user: 'ada' })
        await node.auth.enable()
        const open = async () => {
          clients.push(await connect({ endpoints: [address], user: 'root', password: 'secret' }))
          return clients.at(-1)
        }
        // Each request has a client of its own, so that none profits from a login that another has renewed.
        const askers = new Map()
        for (const what of Object.keys(requests)) askers.set(what, await open())
        const [holder, watcher] = [await open(), await open()]
        // A token does not expire on the connection on which its password was shown.
        await node.close()
        node = await openNode({ ...options, listen: address })
        await Promise.all(clients.map((client) => client.store.get('a')))
        const lock = await holder.sync.lock('job', { ttlMs: 6_000 })
        const watch = watcher.store.watch({ key: 'watched' })
        await watch.opened

        await end(node)
        for (const [what, client] of askers)
          await requests[what](client).catch((error) => expect(false, `${what} fails with ${error.code}`))
        await node.store.put('watched', '1', { ttlMs: 7_000 })
        // The second event is the key's expiry, which a lock outlasts only by being renewed.
        for (const event of ['put', 'expiry']) expect(!(await watch.next()).done, `the watch ended before the ${event}`)
        expect(!lock.signal.aborted, `the lock was lost: ${lock.signal.reason}`)
        return `${askers.size} kinds of requests`
      } finally {
        await Promise.all(clients.map((client) => client.close()))
        await node.close()
      }
    })
  }
}
