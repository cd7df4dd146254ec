/** Kills one member of three and then a second, asks the last one, and brings the others back. */
import { probes } from './http.ts'
import { idOf, makeLeader } from './members.ts'
import { content, outcome, three } from './scenario.ts'
import type { Documented, Script } from './scenario.ts'
import { newcomer } from './servers.ts'

const key = btoa('key')
const needsLeader = { 'grpc-metadata-hasleader': 'true' }
const local = { key, serializable: true }

const documented: Record<string, Documented> = {
  'a serializable transaction': { ours: 'no majority', manual: 'A transaction that only reads goes through the log' },
  'the leases': { ours: 'no majority', manual: 'the list of leases fails' },
  'the alarms': { ours: 'ok', manual: 'the list of alarms works' },
}

const withoutLeader: Script = async (servers, see) => {
  const calls: [string, string, object?, Record<string, string>?][] = [
    ['a serializable read', 'kv/range', local],
    ['a serializable read that asks for a leader', 'kv/range', local, needsLeader],
    ['a serializable transaction', 'kv/txn', { success: [{ request_range: local }] }],
    ['a read', 'kv/range', { key }],
    ['a write', 'kv/put', { key: btoa('other') }],
    ['a write that asks for a leader', 'kv/put', { key }, needsLeader],
    ['a new watch of history', 'watch', { create_request: { key, start_revision: 2 } }],
    ['a new watch that asks for a leader', 'watch', { create_request: { key } }, needsLeader],
    ['a new lease', 'lease/grant', { TTL: 900 }],
    ['a renewal', 'lease/keepalive', { ID: 7 }],
    ['the time to live', 'lease/timetolive', { ID: 7 }],
    ['the leases', 'lease/leases'],
    ['the members', 'cluster/member/list'],
    ['the members, linearizable', 'cluster/member/list', { linearizable: true }],
    ['the alarms', 'maintenance/alarm'],
    ['the hash', 'maintenance/hash'],
    ['defragmenting', 'maintenance/defragment'],
    ['a snapshot', 'maintenance/snapshot'],
  ]
  await Promise.all([
    ...calls.map(async ([what, path, request, headers]) => {
      const answer = await servers.call('n1', path, request, headers)
      // etcd has several errors for a call that has waited in vain, depending on which of its timers ends first.
      const hasWaited =
        headers === undefined && /timed out|deadline exceeded|no leader|leader changed/.test(answer.message)
      see(what, hasWaited ? 'no majority' : outcome(answer), documented[what])
    }),
    ...probes.map(async (path) => see(path, (await servers.get('n1', path)).status)),
  ])
  see('the errors in the status', (await servers.ok('n1', 'maintenance/status')).errors)
  see('the metrics', (await servers.get('n1', '/metrics')).text.match(/^etcd_server_(has|is)_leader .*/gm))
}

export const majority: Script = async (servers, see) => {
  await servers.ok('n1', 'lease/grant', { ID: 7, TTL: 900 })
  await servers.ok('n1', 'kv/put', { key, lease: 7 })
  await makeLeader(servers, 'n1')
  const [patient, impatient] = [{}, needsLeader].map((headers) =>
    servers.stream('n1', 'watch', { create_request: { key } }, headers),
  )
  await Promise.all([patient.next(), impatient.next()])
  const ID = await idOf(servers, 'n2')
  await servers.hasPeers('n1', 2)
  await servers.kill('n3')
  await servers.hasPeers('n1', 1)
  see('removing a member that the majority needs', outcome(await servers.call('n1', 'cluster/member/remove', { ID })))
  see(
    'adding a member while one is away',
    outcome(await servers.call('n1', 'cluster/member/add', { peerURLs: [servers.peerUrl(newcomer)] })),
    { ours: 'ok', manual: 'can be added while another is away' },
  )
  await servers.kill('n2')
  see('a watch that asks for a leader ends', outcome((await impatient.next()).value))
  const late = servers.stream('n1', 'watch', { create_request: { key } })
  const created = late.next().catch(() => undefined)
  await withoutLeader(servers, see)
  servers.start('n2', 'n3')
  await servers.healthy(...three)
  see('the key and its lease are there afterwards', content(await servers.ok('n3', 'kv/range', { key })))
  see('a watch that was asked for meanwhile is created', (await created)?.value.created)
  await servers.ok('n2', 'kv/put', { key, value: key })
  see('another watch goes on', (await patient.next()).value.events?.[0].kv.value)
  await Promise.all([patient.return(), impatient.return(), late.return()])
}
