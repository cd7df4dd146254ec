/** Adds, promotes, updates and removes members, as an operator of etcd does, and makes the usual mistakes. */
import { until } from '../harness/index.ts'
import { outcome, three } from './scenario.ts'
import type { Script } from './scenario.ts'
import { newcomer } from './servers.ts'
import type { Servers } from './servers.ts'

const key = btoa('key')
const unknownId = '987654321'

/** A member with names in place of its addresses, and without its id. */
function shown(servers: Servers, { name = '', peerURLs = [], clientURLs = [], isLearner = false }) {
  const names = [...three, newcomer]
  const peer = peerURLs.map((url) => names.find((one) => servers.peerUrl(one) === url))
  const client = clientURLs.map((url) => names.find((one) => `http://${servers.address(one)}` === url))
  return JSON.stringify({ name, peer, client, isLearner })
}

async function list(servers: Servers, at = 'n1') {
  const { members } = await servers.ok(at, 'cluster/member/list', { linearizable: true })
  return members.map((member) => shown(servers, member)).toSorted()
}

export const idOf = async (servers: Servers, name: string) =>
  (await servers.ok(name, 'maintenance/status')).header.member_id

/** etcd refuses changes until all members have been connected for five seconds. */
const change = (servers: Servers, verb: string, request: object, at = 'n1') =>
  until(`the cluster decides on member ${verb}`, async () => {
    const answer = await servers.call(at, `cluster/member/${verb}`, request)
    return answer.message !== 'etcdserver: unhealthy cluster' && answer
  })

export async function makeLeader(servers: Servers, name: string) {
  const targetID = await idOf(servers, name)
  await until(`${name} leads`, async () => {
    for (const one of three) await servers.call(one, 'maintenance/transfer-leadership', { targetID })
    const all = await Promise.all(three.map((one) => servers.call(one, 'maintenance/status')))
    return all.every(({ leader }) => leader === targetID)
  })
}

/** Asks a member to move the leader while n1 leads. It asks again if an election came between. */
const move = (servers: Servers, at: string, targetID: string) =>
  until('n1 keeps leading', async () => {
    const term = async () => (await servers.ok('n1', 'maintenance/status')).raftTerm
    const before = await term()
    await makeLeader(servers, 'n1')
    const answer = await servers.call(at, 'maintenance/transfer-leadership', { targetID })
    return before === (await term()) && outcome(answer)
  })

const mistakes: Script = async (servers, see) => {
  const ID = await idOf(servers, 'n2')
  const [taken, own, free] = ['n1', 'n2', newcomer].map((name) => [servers.peerUrl(name)])
  for (const [what, verb, request] of [
    ['adding a URL that is taken', 'add', { peerURLs: taken }],
    ['adding no URL', 'add', {}],
    ['adding a URL without a port', 'add', { peerURLs: ['http://127.0.0.1'] }],
    ['removing an unknown member', 'remove', { ID: unknownId }],
    ['promoting an unknown member', 'promote', { ID: unknownId }],
    ['promoting a voter', 'promote', { ID }],
    ['updating an unknown member', 'update', { ID: unknownId, peerURLs: free }],
    ['updating to a URL that is taken', 'update', { ID, peerURLs: taken }],
    ['updating to the same URL', 'update', { ID, peerURLs: own }],
  ] as const) {
    see(what, outcome(await change(servers, verb, request)))
  }
  see('asking a follower to move the leader', await move(servers, 'n2', ID))
  see('moving the leader to an unknown member', await move(servers, 'n1', unknownId))
  see('moving the leader to itself', await move(servers, 'n1', await idOf(servers, 'n1')))
}

const absentVoter: Script = async (servers, see) => {
  const { member } = await change(servers, 'add', { peerURLs: [servers.peerUrl(newcomer)] })
  see('a voter that was added', shown(servers, member), {
    ours: JSON.stringify({ name: '', peer: [newcomer], client: [], isLearner: true }),
    manual: 'still begins as a learner',
  })
  see('removing it', outcome(await change(servers, 'remove', { ID: member.ID })))
  see('removing it again', outcome(await change(servers, 'remove', { ID: member.ID })))
}

const learner: Script = async (servers, see) => {
  const { member } = await servers.ok('n1', 'cluster/member/add', {
    peerURLs: [servers.peerUrl(newcomer)],
    isLearner: true,
  })
  const { ID } = member
  see('a learner that was added', shown(servers, member))
  for (const name of three) see(`the list at ${name} with a learner that has not started`, await list(servers, name))
  see('promoting it too early', outcome(await change(servers, 'promote', { ID })))
  servers.start(newcomer)
  await until(
    'the learner has the data',
    async () => (await servers.call(newcomer, 'kv/range', { key, serializable: true })).kvs,
  )
  await servers.healthy(newcomer)
  see('the list with a learner that runs', await list(servers))
  const status = await servers.ok(newcomer, 'maintenance/status')
  see('its status', [status.isLearner, status.header.member_id === ID])
  see('its /readyz', (await servers.get(newcomer, '/readyz')).status, { ours: 200, manual: 'A learner is ready' })
  see('a write to it', outcome(await servers.call(newcomer, 'kv/put', { key })), {
    ours: 'ok',
    manual: 'A learner serves reads and takes writes',
  })
  see('moving the leader to it', await move(servers, 'n1', ID))
  await until('the learner is promoted through a follower', async () => {
    return outcome(await change(servers, 'promote', { ID }, 'n2')) === 'ok'
  })
  see('the list after its promotion', await list(servers))
}

const removals: Script = async (servers, see) => {
  const remove = async (name: string, at: string) =>
    outcome(await change(servers, 'remove', { ID: await idOf(servers, name) }, at))
  const answered = { ours: 'ok', manual: 'A member that removes itself answers before it stops' }
  see('a follower removes itself', await remove(newcomer, newcomer), answered)
  await until('the removed member ends', () => !servers.isRunning(newcomer))
  see('the list without it', await list(servers))
  see('the leader removes itself', await remove('n1', 'n1'), answered)
  await until('the removed leader ends', () => !servers.isRunning('n1'))
  see('the list without the leader', await list(servers, 'n2'))
  see('removing one of two', await remove('n3', 'n2'))
  see('the list of one', await list(servers, 'n2'))
  see('removing the last member', await remove('n2', 'n2'), {
    ours: '9 etcdserver: re-configuration failed due to not enough started members',
    manual: 'Removing the last member is `FailedPrecondition`',
  })
}

export const members: Script = async (servers, see) => {
  await servers.ok('n1', 'kv/put', { key })
  see('the founders', await list(servers))
  for (const script of [mistakes, absentVoter, learner, removals]) await script(servers, see)
}
