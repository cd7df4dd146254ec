/** Asks a new server for each HTTP path that etcd 3.5 and 3.6 have on their client port, and for values at the edges. */
import { content, outcome } from './scenario.ts'
import type { Documented, Script } from './scenario.ts'
import { isEtcdBefore } from './servers.ts'

export const probes = [
  '/health',
  '/health?serializable=true',
  '/health?serializable=false',
  '/health?exclude=NOSPACE&serializable=true',
  '/livez',
  '/livez?verbose',
  '/livez?exclude=serializable_read',
  '/livez/serializable_read',
  '/readyz',
  '/readyz?verbose',
  '/readyz?exclude=data_corruption',
  '/readyz?exclude=unknown&exclude=linearizable_read',
  '/readyz/data_corruption',
  '/readyz/serializable_read',
  '/readyz/linearizable_read',
  '/readyz/unknown',
  '/version',
  '/metrics',
]

const methods = Object.entries({
  kv: 'range put deleterange txn lease/revoke lease/timetolive lease/leases',
  lease: 'revoke keepalive timetolive leases',
  'cluster/member': 'add remove update list promote',
  maintenance: 'alarm status defragment hash snapshot transfer-leadership downgrade',
  auth: 'enable disable status authenticate',
  'auth/user': 'add get list delete changepw grant revoke',
  'auth/role': 'add get list delete grant revoke',
  election: 'proclaim leader resign',
  lock: 'unlock',
}).flatMap(([service, names]) => names.split(' ').map((name) => `${service}/${name}`))

const key = btoa('key')

const edges: Script = async (servers, see) => {
  const ask = async (path: string, request: object) => content(await servers.call('n1', path, request))
  for (const revision of [-1, 0, 1, 2])
    see(`compacting a new store at ${revision}`, await ask('kv/compaction', { revision }))
  see('a read at revision 1 after that', await ask('kv/range', { key, revision: 1 }))
  for (const value of ['', key]) await servers.ok('n1', 'kv/put', { key, value })
  see('a read at revision -1', await ask('kv/range', { key, revision: -1 }))
  see('a read with limit -1', await ask('kv/range', { key, limit: -1 }))
  await servers.ok('n1', 'kv/compaction', { revision: 3 })
  for (const revision of [0, 1])
    see(`compacting at ${revision} after a later compaction`, await ask('kv/compaction', { revision }))
  for (const watch_id of ['9007199254740993', '9223372036854775807', '-9223372036854775808'])
    see(`a watch with the id ${watch_id}`, await ask('watch', { create_request: { key, watch_id } }))
  const refusal = {
    watch_id: '-1',
    created: true,
    canceled: true,
    cancel_reason: 'etcdserver: mvcc: required revision has been compacted',
  }
  see(
    'a watch from revision -1',
    await ask('watch', { create_request: { key, start_revision: -1 } }),
    isEtcdBefore('3.5.30') ? { ours: refusal, manual: 'A negative `start_revision`' } : undefined,
  )
}

const noLeaderField = { ours: '3 "leader" field must be provided', manual: '`InvalidArgument` instead of `Unknown`' }
const documented: Record<string, Documented> = {
  'GET /debug/vars': { ours: 404, manual: '`/debug/vars`' },
  'GET /config/local/log': { ours: 404, manual: '`/config/local/log`' },
  'GET /readyz/non_learner': { ours: 200, manual: '`non_learner` of etcd 3.6' },
  'GET /v3/kv/range': { ours: 405, manual: 'Other methods than `POST` get 405' },
  'the text of /livez?verbose': { ours: 'ok', manual: '`?verbose` adds nothing' },
  '/v3/cluster/member/update': { ours: '3 etcdserver: given member URLs are invalid', manual: 'with two faults' },
  '/v3/maintenance/downgrade': { ours: '5 Not Found', manual: '`/v3/maintenance/downgrade`' },
  '/v3/election/proclaim': noLeaderField,
  '/v3/election/resign': noLeaderField,
  '/v3/lock/unlock': { ...noLeaderField, ours: '3 etcdserver: key is not provided' },
}

export const http: Script = async (servers, note) => {
  const see = (what: string, seen: unknown) => note(what, seen, documented[what])
  await edges(servers, note)
  for (const path of [
    ...probes,
    '/readyz/non_learner',
    '/',
    '/v2/keys',
    '/debug/pprof/',
    '/debug/vars',
    '/config/local/log',
    '/v3/kv/range',
  ])
    see(`GET ${path}`, (await servers.get('n1', path)).status)
  for (const path of ['/health', '/readyz', '/version', '/v3beta/kv/range', '/v3alpha/kv/range', '/v3/unknown'])
    see(`POST ${path}`, (await servers.get('n1', path, { method: 'POST', body: JSON.stringify({ key }) })).status)
  for (const path of ['/livez', '/livez?verbose', '/readyz', '/readyz/linearizable_read?verbose', '/health'])
    see(`the text of ${path}`, (await servers.get('n1', path)).text.trim())
  for (const path of methods) see(`/v3/${path}`, outcome(await servers.call('n1', path)))
  const { etcdserver, etcdcluster } = JSON.parse((await servers.get('n1', '/version')).text)
  see('the version of the cluster', etcdcluster === etcdserver.replace(/\d+$/, '0'))
  const { text } = await servers.get('n1', '/metrics')
  see('the version in the metrics', text.includes(`\netcd_server_version{server_version="${etcdserver}"} 1\n`))
}
