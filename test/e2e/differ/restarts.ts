/** Kills all members, starts them again, and looks at what they have kept. */
import { until } from '../harness/index.ts'
import { content, outcome, three } from './scenario.ts'
import type { Script } from './scenario.ts'
import type { Servers } from './servers.ts'

const [a, b, c] = ['a', 'b', 'c'].map(btoa)
const all = { key: a, range_end: btoa('z') }
const root = { name: 'root', password: 'secret' }

async function restart(servers: Servers) {
  await servers.kill(...three)
  servers.start(...three)
  await servers.healthy(...three)
}

/** The answer of a watch after `created`. */
async function watched(servers: Servers, start_revision: number) {
  for await (const answer of servers.stream('n3', 'watch', {
    create_request: { ...all, start_revision, prev_kv: true },
  }))
    if (answer.created !== true) return content(answer)
}

const data: Script = async (servers, see) => {
  for (const ID of [7, 8]) await servers.ok('n1', 'lease/grant', { ID, TTL: 900 })
  for (const value of [a, b, c]) await servers.ok('n1', 'kv/put', { key: a, value })
  await servers.ok('n2', 'kv/put', { key: b, lease: 7 })
  await servers.ok('n2', 'kv/put', { key: c, lease: 8 })
  await servers.ok('n2', 'lease/revoke', { ID: 8 })
  await servers.ok('n3', 'kv/compaction', { revision: 3, physical: true })
  const { key: lock } = await servers.ok('n1', 'lock/lock', { name: btoa('lock'), lease: 7 })
  const { header: before } = await servers.ok('n1', 'kv/range', all)
  await restart(servers)
  for (const name of three) see(`the keys at ${name}`, content(await servers.ok(name, 'kv/range', all)))
  const { header } = await servers.ok('n1', 'kv/range', all)
  see('the revision', header.revision)
  see('the ids stay', [header.cluster_id === before.cluster_id, header.member_id === before.member_id])
  see('the term grows', Number(header.raft_term) > Number(before.raft_term))
  for (const revision of [2, 3, 6, 99])
    see(`a read at revision ${revision}`, content(await servers.call('n2', 'kv/range', { ...all, revision })))
  see('a watch that resumes', await watched(servers, 4))
  see('a watch from before the compaction', await watched(servers, 2))
  see('the same compaction again', outcome(await servers.call('n1', 'kv/compaction', { revision: 3 })))
  see('the leases', content(await servers.ok('n1', 'lease/leases')))
  for (const ID of [7, 8]) see(`renewing lease ${ID}`, content(await servers.ok('n2', 'lease/keepalive', { ID })))
  see('the keys of a lease', (await servers.ok('n3', 'lease/timetolive', { ID: 7, keys: true })).keys.toSorted())
  see(
    'the holder still has its lock',
    (await servers.ok('n2', 'lock/lock', { name: btoa('lock'), lease: 7 })).key === lock,
  )
  const hashes = await Promise.all(three.map((name) => servers.ok(name, 'maintenance/hash', { revision: 8 })))
  see('the members have one hash', new Set(hashes.map(({ hash }) => hash)).size)
  see('the next revision', (await servers.ok('n1', 'kv/put', { key: a })).header.revision)
}

const users: Script = async (servers, see) => {
  await servers.ok('n1', 'auth/user/add', root)
  await servers.ok('n1', 'auth/user/grant', { user: 'root', role: 'root' })
  await servers.ok('n1', 'lease/grant', { ID: 9, TTL: 8 })
  await servers.ok('n1', 'kv/put', { key: c, lease: 9 })
  await servers.ok('n1', 'auth/enable')
  await restart(servers)
  const { token: authorization } = await servers.ok('n2', 'auth/authenticate', root)
  see('a read without a login', outcome(await servers.call('n2', 'kv/range', all)))
  see('a login of an unknown user', outcome(await servers.call('n2', 'auth/authenticate', { ...root, name: 'eve' })))
  const read = (request: object) => servers.ok('n3', 'kv/range', request, { authorization })
  await until('a lease that nobody renews ends', async () => (await read({ key: c })).kvs === undefined)
  see('a read with the token of another member', content(await read(all)))
  const empty = { name: 'root', password: '' }
  await servers.ok('n3', 'auth/user/changepw', empty, { authorization })
  see('a login after a change to the empty password', outcome(await servers.call('n3', 'auth/authenticate', empty)))
}

export const restarts: Script = async (servers, see) => {
  await data(servers, see)
  await users(servers, see)
}
