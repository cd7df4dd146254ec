import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { consulDiscovery } from '../../../src/platform/service/discovery/consul/consul.ts'
import { decodeService, encodeService } from '../../../src/platform/service/discovery/consul/entries.ts'
import { instance } from '../call/world.ts'
import { ScriptedHttp } from './scripted-http.ts'

const greeter = { ...instance('greeter', '10.0.0.1:7000'), id: 'i1' }
const entryOf = (service, ...statuses) => ({
  Node: { Node: 'n', Address: '10.9.9.9' },
  Service: { ID: 'x', ...service },
  Checks: statuses.map((Status) => ({ Status })),
})

async function setUp(address = 'consul://') {
  const http = new ScriptedHttp()
  http.files.set('token', 'first\n')
  return { http, source: await http.open(consulDiscovery, address) }
}

describe('services in Consul', () => {
  test('any instance fits the limits of Meta, and is read back whole', async () => {
    const text = fc.oneof(
      fc.string({ unit: fc.constantFrom('a', '.', '"', '\\', '\n', 'ü', '😀', '\ud800'), maxLength: 8 }),
      fc.constantFrom('consul-a', 'nitrostate-0', '__proto__'),
    )
    const metadata = fc.dictionary(fc.oneof(text, fc.stringMatching(/^\w{1,9}$/)), fc.oneof(text, fc.string()), {
      maxKeys: 100,
      size: 'max',
    })
    const address = fc.constantFrom('a:1', 'tcp:[::1]:2', 'unix:run/a:3')
    await fc.assert(
      fc.property(
        fc.record({ metadata, address, version: text, user: fc.option(text, { nil: undefined }) }),
        (parts) => {
          const service = encodeService({ ...greeter, ...parts })
          const pairs = Object.entries(service.Meta)
          expect(pairs.length).toBeLessThanOrEqual(64)
          expect(
            pairs.filter(([name, value]) => !/^(?!consul-)[\w-]+$/.test(name) || Buffer.byteLength(value) > 512),
          ).toEqual([])
          expect(decodeService('greeter', entryOf(service))).toEqual({ ...greeter, ...parts })
        },
      ),
      { numRuns: 25 },
    )
  })

  test("Consul's own tools see the address and plain metadata, and too much metadata is refused", () => {
    const service = encodeService({ ...greeter, address: '[::1]:80', metadata: { zone: 'a' } })
    expect(service).toMatchObject({ Address: '::1', Port: 80, Meta: { zone: 'a' } })
    expect(() => encodeService({ ...greeter, metadata: { long: 'x'.repeat(33_000) } })).toThrow('Consul has room for')
  })

  test('critical and damaged instances are left out, and one that two agents have counts once', async () => {
    const { http, source } = await setUp()
    const watch = source.follow('greeter', () => {})
    const query = await http.next()
    expect(query.request).toMatchObject({
      host: '127.0.0.1:8500',
      path: '/v1/health/service/greeter?tag=nitrostate-shop',
    })
    const entries = [
      entryOf(encodeService(greeter), 'passing', 'warning'),
      entryOf(encodeService(greeter)),
      entryOf({ ID: 'down', Port: 1 }, 'passing', 'critical'),
      entryOf({ Port: 2, Address: '', Meta: null }),
      entryOf({ ID: 'damaged', Port: 3, Meta: { 'nitrostate-0': '{' } }),
    ]
    query.reply(entries, 200, { 'x-consul-index': '5' })
    ;(await http.next()).reply(entries, 200, { 'x-consul-index': '6' })
    expect([await http.addressesOf(watch), http.warnings.length]).toEqual([['10.0.0.1:7000', '10.9.9.9:2'], 1])
  })

  test('blocking queries reset an index that goes back, never send 0 otherwise, and pause', async () => {
    const { http, source } = await setUp()
    source.follow('greeter', () => {})
    const asked = []
    for (const index of [0, 50, 7, 7, 8]) {
      const query = await http.next()
      asked.push(query.query.index)
      query.reply([], 200, { 'x-consul-index': String(index) })
    }
    expect([asked, http.time.monotonicMs()]).toEqual([[undefined, '1', '50', '0', '7'], 400])
  })

  test("a fourth service is polled in the agent's cache, and read when that changes or after ten seconds", async () => {
    const { http, source } = await setUp()
    const watches = ['a', 'b', 'c', 'd'].map((name) => source.follow(name, () => {}))
    const reads = []
    while (reads.length < 3) {
      const query = await http.next()
      const [nowMs, isFourth] = [http.time.monotonicMs(), query.request.path.includes('/d?')]
      if (isFourth && !('cached' in query.query)) reads.push(nowMs)
      if ('index' in query.query) continue
      query.reply(nowMs < 2_000 ? [] : [entryOf({ Port: 2 })], 200, { 'x-consul-index': nowMs < 2_000 ? '5' : '6' })
    }
    expect([reads, await http.addressesOf(watches[3])]).toEqual([[0, 2_000, 12_000], ['10.9.9.9:2']])
  })

  test.each([
    ['http_max_conns_per_client', (query) => query.fail('ECONNRESET')],
    ['http_max_conns_per_client', (query) => query.reply('Your IP is issuing too many concurrent connections', 429)],
    ['rpc_rate', (query) => query.reply('', 429)],
  ])('one refusal names %s to all reads that wait', async (limit, refuse) => {
    const { http, source } = await setUp()
    const watches = ['a', 'b'].map((name) => source.follow(name, () => {}))
    refuse(await http.next())
    await http.time.pass(0)
    for (const { failure } of watches) expect(failure.message).toContain(limit)
  })

  test('a list that ACLs have emptied is a refusal', async () => {
    const { http, source } = await setUp()
    const { first } = source.follow('greeter', () => {})
    ;(await http.next()).reply([], 200, { 'x-consul-index': '5', 'x-consul-results-filtered-by-acls': 'true' })
    await expect(first).rejects.toThrow(/hides the instances of greeter.*node:read/)
  })

  test.each([
    [500, 'CheckID "service:x" does not have associated TTL'],
    [404, 'Unknown check ID "service:x"'],
  ])('an app registers again, with its newest token, when its agent answers %i', async (status, text) => {
    const { http, source } = await setUp('consul://a,b?tls=false&token-file=token')
    void source.register([greeter])
    ;(await http.next()).fail('ECONNREFUSED')
    const registration = await http.next()
    expect(registration.json).toMatchObject({ Name: 'greeter', Check: { TTL: '20000ms', Status: 'passing' } })
    registration.reply()
    const renewal = await http.next()
    expect(renewal.request).toMatchObject({ host: 'b:8500', headers: { 'x-consul-token': 'first' } })
    http.files.set('token', 'second')
    renewal.reply(text, status)
    expect((await http.next()).request).toMatchObject({
      path: '/v1/agent/service/register',
      headers: { 'x-consul-token': 'second' },
    })
    expect(http.warnings).toEqual([expect.stringContaining('Consul has lost a service')])
  })

  test('an app registers with the next agent if one refuses its token', async () => {
    const { http, source } = await setUp('consul://a,b?tls=false')
    const registering = source.register([greeter])
    ;(await http.next()).reply('Permission denied', 403)
    const second = await http.next()
    expect(second.request).toMatchObject({ host: 'b:8500', path: '/v1/agent/service/register' })
    second.reply()
    await registering
  })

  test('a refusal is reported although the next agent is away', async () => {
    const { http, source } = await setUp('consul://a,b?tls=false')
    const registering = source.register([greeter])
    ;(await http.next()).reply('Permission denied', 403)
    ;(await http.next()).fail('ECONNREFUSED')
    await expect(registering).rejects.toMatchObject({ code: 'PermissionDenied' })
  })

  test('an app whose second service is refused removes the first', async () => {
    const { http, source } = await setUp()
    const registering = source.register([greeter, { ...greeter, service: 'billing' }])
    ;(await http.next()).reply()
    ;(await http.next()).reply('Permission denied', 403)
    const removal = await http.next()
    expect(removal.request.path).toBe('/v1/agent/service/deregister/shop.greeter.i1')
    removal.reply()
    await expect(registering).rejects.toMatchObject({ code: 'PermissionDenied' })
  })

  test.each([
    ['consul://ada:sesame@a', 'Consul has no users'],
    ['consul://a/v1', 'it has a path'],
    ['consul://a?token-file=missing', 'does not exist'],
  ])('%s is refused before any request', (address, text) => expect(setUp(address)).rejects.toThrow(text))
})
