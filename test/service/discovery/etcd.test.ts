import { describe, expect, test } from 'vitest'
import { etcdDiscovery } from '../../../src/platform/service/discovery/etcd/etcd.ts'
import { instance } from '../call/world.ts'
import { ScriptedHttp } from './scripted-http.ts'

const header = { revision: '9007199254740993' }
const kv = (id, value = JSON.stringify({ address: `${id}:1`, later: true })) => ({
  key: btoa(`/nitrostate/shop/services/greeter/${id}`),
  value: btoa(value),
  mod_revision: '9007199254740995',
})

/** Follows a service that has the instance `a`, up to the request for its watch. */
async function watching() {
  const http = new ScriptedHttp()
  const watch = (await http.open(etcdDiscovery, 'etcd://')).follow('greeter', () => {})
  ;(await http.next()).reply({ header, kvs: [kv('a')] })
  return { http, watch, stream: await http.next() }
}

describe('services in etcd', () => {
  test('a watch begins after the revision of the list, and skips values that are no instances', async () => {
    const { http, watch, stream } = await watching()
    expect(stream.request.host).toBe('127.0.0.1:2379')
    expect(stream.json.create_request.start_revision).toBe('9007199254740994')
    const damaged = ['{', 'null', '{"address":"x:1","metadata":{"a":1}}'].map((value, at) => ({ kv: kv(at, value) }))
    stream.line({ result: { created: true } })
    stream.line({ result: { events: [{ kv: kv('b') }, { type: 'DELETE', kv: kv('a', '') }, ...damaged] } })
    expect([await http.addressesOf(watch), http.warnings.length]).toEqual([['b:1'], 3])
  })

  test.each([
    ['compacted', { result: { canceled: true, compact_revision: '7' } }, 'live'],
    ['cancelled', { result: { canceled: true, cancel_reason: 'etcdserver: invalid auth token' } }, 'stale'],
    ['without a leader', { error: { message: 'etcdserver: no leader' } }, 'stale'],
  ])('a watch that is %s is closed, and the keys are read again', async (_, message, state) => {
    const { http, watch, stream } = await watching()
    stream.line(message)
    const read = await http.next()
    expect([read.request.path, watch.now.state, http.time.monotonicMs() < 1_000]).toEqual(['/v3/kv/range', state, true])
  })

  test.each([
    ['a new key', { kvs: [kv('b')], count: '1' }],
    ['a deleted key', {}],
  ])('a watch that has silently missed %s is replaced', async (_, difference) => {
    const { http, watch, stream } = await watching()
    ;(await http.next()).reply({ header, count: '1' })
    const check = await http.next()
    expect(stream.request.signal.aborted).toBe(false)
    check.reply({ header, ...difference })
    ;(await http.next()).reply({ header, ...difference })
    expect([await http.addressesOf(watch), stream.request.signal.aborted]).toEqual([
      difference.kvs ? ['b:1'] : [],
      true,
    ])
  })

  test('a list becomes stale when etcd hangs', async () => {
    const { http, watch } = await watching()
    await http.time.pass(10_001)
    expect(watch.now).toMatchObject({ state: 'stale', instances: [{ address: 'a:1' }] })
  })

  test('an expired token is replaced once, and a path replaces the prefix', async () => {
    const http = new ScriptedHttp()
    const services = (await http.open(etcdDiscovery, 'etcd://ada:sesame@a/our/apps/?tls=false')).services()
    for (const token of ['first', 'second']) {
      const login = await http.next()
      expect(login.json).toEqual({ name: 'ada', password: 'sesame' })
      login.reply({ header, token })
      const read = await http.next()
      expect([read.request.headers.authorization, atob(read.json.key)]).toEqual([token, '/our/apps/shop/services/'])
      read.reply({ message: 'etcdserver: invalid auth token' }, 401)
    }
    await expect(services).rejects.toMatchObject({ code: 'InvalidAuthToken' })
  })

  test('a new login reads the password and the certificate again', async () => {
    const http = new ScriptedHttp()
    http.files.set('f', 'old')
    ;(await http.open(etcdDiscovery, 'etcd://ada@a?password-file=f&cert=f&key=f')).follow('greeter', () => {})
    ;(await http.next()).reply({ header, token: 'first' })
    const read = await http.next()
    http.files.set('f', 'new')
    read.reply({ message: 'etcdserver: invalid auth token' }, 401)
    const { json, request } = await http.next()
    expect([json.password, request.tls]).toEqual(['new', { cert: 'new\n', key: 'new\n' }])
  })

  test('an app logs in when authentication is enabled while it runs', async () => {
    const http = new ScriptedHttp()
    const services = (await http.open(etcdDiscovery, 'etcd://ada:sesame@a?tls=false')).services()
    ;(await http.next()).reply({ message: 'etcdserver: authentication is not enabled' }, 400)
    ;(await http.next()).reply({ message: 'etcdserver: permission denied' }, 403)
    ;(await http.next()).reply({ header, token: 'new' })
    const read = await http.next()
    read.reply({ header })
    expect([read.request.headers.authorization, await services]).toEqual(['new', []])
  })

  test('an app whose lease has no keys gets a new lease', async () => {
    const http = new ScriptedHttp()
    void (await http.open(etcdDiscovery, 'etcd://a?tls=false')).register([instance('greeter', 'a:1')])
    const answers = [{ header, ID: '1' }, { header }, { result: {} }, { header, TTL: '-1' }, { header, ID: '2' }]
    for (const answer of answers) (await http.next()).reply(answer)
    expect((await http.next()).json).toMatchObject({ success: [{ request_put: { lease: '2' } }] })
  })

  test('a user without a password is refused', () =>
    expect(new ScriptedHttp().open(etcdDiscovery, 'etcd://ada@a')).rejects.toThrow('go together'))
})
