import { createSocket } from 'node:dgram'
import type { Socket } from 'node:dgram'
import { promises } from 'node:dns'
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { silentLogger } from '../../../base/index.ts'
import { parseAddress } from '../../../net/index.ts'
import { createApp, fixed } from '../../../src/platform/service/index.ts'
import { Lookup } from '../../../src/platform/service/discovery/dns-lookup.ts'
import { decodeDns, encodeDns, isSameName } from '../../../src/platform/service/discovery/dns-message.ts'
import type { DnsData, DnsRecord } from '../../../src/platform/service/discovery/dns-message.ts'
import { dns } from '../../../src/platform/service/discovery/dns.ts'
import type { Source } from '../../../src/platform/service/discovery/discovery.ts'
import { ManualTimers, seededRandom } from '../../net/schedulers.ts'

const noSuchName = 3
const serverFailed = 2
const queryRefused = 5

/** A DNS server on this machine. */
class Server {
  records: DnsRecord[] = []
  /** The code of all answers, if it is not 0. */
  refusal = 0
  asked = 0
  private readonly socket: Socket = createSocket('udp4')

  async open(): Promise<string> {
    this.socket.on('message', (packet, { port }) => {
      const { id, questions } = decodeDns(packet)
      this.asked++
      const [question] = questions
      const records = this.records.filter(
        ({ name, type }) => isSameName(name, question!.name) && type === question!.type,
      )
      const answer = encodeDns({ id, isResponse: true, questions, records: this.refusal === 0 ? records : [] })
      answer[3] = this.refusal
      this.socket.send(answer, port, '127.0.0.1')
    })
    await new Promise<void>((resolve) => this.socket.bind(0, '127.0.0.1', resolve))
    return `127.0.0.1:${this.socket.address().port}`
  }

  set(name: string, ttlSeconds: number, ...data: DnsData[]): void {
    const labels = name.split('.')
    this.records = this.records.filter((record) => !isSameName(record.name, labels))
    this.records.push(...data.map((one) => ({ ...one, name: labels, ttlSeconds })))
  }

  close(): Promise<void> {
    return new Promise((resolve) => this.socket.close(() => resolve()))
  }
}

describe('services that DNS lists', () => {
  let server: Server
  let resolver: promises.Resolver
  let timers: ManualTimers
  let nowMs = 0
  let changes: (() => void)[] = []
  let sources: Source[] = []

  beforeEach(async () => {
    server = new Server()
    resolver = new promises.Resolver({ timeout: 20_000, tries: 1 })
    resolver.setServers([await server.open()])
    timers = new ManualTimers()
    nowMs = 0
    changes = []
    sources = []
  })

  afterEach(async () => {
    await Promise.all(sources.map((source) => source.close()))
    await server.close()
  })

  const open = (services: Record<string, string>): Source => {
    const clock = { monotonicMs: () => nowMs, wallMs: () => nowMs }
    const ports = { clock, scheduler: timers, random: seededRandom(1), logger: silentLogger, namespace: 'default' }
    const source = dns(services, { resolver }).open(ports)
    sources.push(source)
    return source
  }
  const follow = (source: Source, service = 'greeter') =>
    source.follow(service, () => {
      for (const changed of changes.splice(0)) changed()
    })
  /** Lets the time to the next lookup pass, and waits for what it changes. */
  const change = async (delayMs: number): Promise<void> => {
    const changed = new Promise<void>((resolve) => changes.push(resolve))
    expect(timers.fire(delayMs)).toBe(1)
    await changed
  }

  test('are at all addresses of a name, which is asked for again when its time to live is over', async () => {
    server.set('greeter.example', 3, { type: 'A', address: '10.0.0.2' }, { type: 'A', address: '10.0.0.1' })
    server.records.push({ name: ['greeter', 'example'], ttlSeconds: 60, type: 'AAAA', address: '2001:db8::1' })
    const source = open({ Greeter: 'greeter.example:8080' })
    const following = follow(source)
    await following.first
    const addresses = () => following.now!.instances.map(({ address }) => address)
    expect(addresses()).toEqual(['10.0.0.1:8080', '10.0.0.2:8080', '[2001:db8::1]:8080'])
    expect(following.now).toMatchObject({ state: 'live', revision: 0, ageMs: 0 })
    expect(await source.services()).toEqual([{ name: 'greeter', instances: 3, versions: [] }])

    server.set('greeter.example', 60, { type: 'A', address: '10.0.0.3' })
    await change(3_000)
    expect(addresses()).toEqual(['10.0.0.3:8080'])
  })

  test('are where the SRV records say, with their priorities', async () => {
    const target = (name: string, port: number, priority: number): DnsData => ({
      type: 'SRV',
      priority,
      weight: 0,
      port,
      target: [name, 'example'],
    })
    server.set('_greeter._tcp.example', 60, target('a', 7000, 1), target('b', 7001, 1), target('spare', 7002, 2))
    for (const [i, name] of ['a', 'b', 'spare'].entries()) {
      server.set(`${name}.example`, 60, { type: 'A', address: `10.0.0.${i}` })
    }
    const following = follow(open({ greeter: '_greeter._tcp.example' }))
    await following.first
    expect(following.now!.instances).toMatchObject([
      { address: '10.0.0.0:7000', priority: 1 },
      { address: '10.0.0.1:7001', priority: 1 },
      { address: '10.0.0.2:7002', priority: 2 },
    ])
    server.set('_greeter._tcp.example', 60, { type: 'SRV', priority: 0, weight: 0, port: 0, target: [] })
    await change(5_000)
    expect(following.now).toMatchObject({ instances: [], state: 'live' })
  })

  test('get calls by their weights, and backups only when no other instance is left', async () => {
    const apps = [0, 1, 2].map((n) =>
      createApp({ name: 'greeter', discovery: fixed({}), logger: silentLogger, drainMs: 0 }).handle({ who: () => n }),
    )
    const caller = createApp({
      discovery: dns({ greeter: '_greeter._tcp.example' }, { resolver }),
      logger: silentLogger,
    })
    onTestFinished(async () => void (await Promise.all([caller, ...apps].map((app) => app.close()))))
    await Promise.all(apps.map((app) => app.start()))
    const record = (n: number, priority: number, weight: number): DnsData => {
      return { type: 'SRV', priority, weight, port: parseAddress(apps[n]!.address!).port, target: ['box', 'example'] }
    }
    server.set('box.example', 60, { type: 'A', address: '127.0.0.1' })
    server.set('_greeter._tcp.example', 60, record(0, 1, 90), record(1, 1, 10), record(2, 2, 100))
    const counts = [0, 0, 0]
    for (let i = 0; i < 1_000; i++) counts[await caller.call('greeter', 'who', {})]++
    // These bounds are more than eight standard deviations away.
    expect(counts[1]).toBeGreaterThan(15)
    expect(counts[1]).toBeLessThan(300)
    expect(counts[2]).toBe(0)
    await Promise.all(apps.slice(0, 2).map((app) => app.close()))
    expect(await caller.call('greeter', 'who', {})).toBe(2)
  })

  test.each([noSuchName, 0])(
    'are gone when DNS answers with the code %i and no records, and may come back',
    async (code) => {
      server.set('greeter.example', 1, { type: 'A', address: '10.0.0.1' })
      const following = follow(open({ greeter: 'greeter.example:8080' }))
      await following.first
      Object.assign(server, { refusal: code, records: [] })
      await change(1_000)
      expect(following.now).toMatchObject({ instances: [], state: 'live' })
      server.refusal = 0
      server.set('greeter.example', 1, { type: 'A', address: '10.0.0.2' })
      await change(1_000)
      expect(following.now!.instances).toMatchObject([{ address: '10.0.0.2:8080' }])
    },
  )

  test('are not absent if one kind of address is missing and the lookup of the other fails', async () => {
    const failing = (code: string) => () => Promise.reject(Object.assign(new Error(code), { code }))
    const lookup = new Lookup({ resolve4: failing('ENODATA'), resolve6: failing('ETIMEOUT') })
    await expect(lookup.find('greeter.example:80')).rejects.toMatchObject({ code: 'ETIMEOUT' })
  })

  const inPod = () =>
    new Lookup(resolver, {
      lookup: async () => [{ address: '127.0.0.3' }, { address: '127.0.0.2' }],
      searchList: async () => ({ domains: ['default.svc.test', 'svc.test'], ndots: 5 }),
    })

  test('are where the system finds their host, also if the bare name exists in DNS', async () => {
    server.set('billing.shop', 60, { type: 'A', address: '127.0.0.66' })
    expect((await inPod().find('billing.shop:80')).addresses).toEqual(['127.0.0.2:80', '127.0.0.3:80'])
  })

  test('have their SRV names completed by the search list, but not the targets of the records', async () => {
    const at = (port: number): DnsData => ({ type: 'SRV', priority: 0, weight: 0, port, target: ['pod', 'test'] })
    server.set('pod.test', 60, { type: 'A', address: '127.0.0.9' })
    server.set('_rpc._tcp.billing.shop', 60, at(1))
    server.set('_rpc._tcp.billing.shop.svc.test', 60, at(2))
    server.set('_rpc._tcp.default.svc.test', 60, at(3))
    server.set('_rpc._tcp.example', 60, at(4))
    const ports = { '_rpc._tcp.billing.shop.': 1, '_rpc._tcp.billing.shop': 2, '_rpc._tcp': 3, '_rpc._tcp.example': 4 }
    for (const [name, port] of Object.entries(ports)) {
      expect((await inPod().find(name)).addresses, name).toEqual([`127.0.0.9:${port}`])
    }
    await expect(inPod().find('_none._tcp')).rejects.toMatchObject({ code: 'ENODATA' })
    server.refusal = serverFailed
    await expect(inPod().find('_rpc._tcp')).rejects.toMatchObject({ code: 'ESERVFAIL' })
  })

  test('stay as they were while DNS fails, and are stale then', async () => {
    server.set('greeter.example', 1, { type: 'A', address: '10.0.0.1' })
    const following = follow(open({ greeter: 'greeter.example:8080' }))
    await following.first
    for (const refusal of [serverFailed, queryRefused]) {
      server.refusal = refusal
      nowMs += 1_000
      const { asked } = server
      timers.fire(1_000)
      while (server.asked < asked + 2 || following.now!.state === 'live') await new Promise((go) => setImmediate(go))
      expect(following.now!.instances.length).toBe(1)
    }
    expect(following.now).toMatchObject({ state: 'stale', ageMs: 2_000 })
  })

  test('are none if there is no such name, and unknown while nobody can say', async () => {
    server.refusal = noSuchName
    const following = follow(open({ greeter: 'greter.example:8080' }))
    await following.first
    expect(following.now!.instances).toEqual([])
    server.refusal = serverFailed
    const unknown = follow(open({ greeter: 'greeter.example:8080' }))
    const { asked } = server
    while (server.asked < asked + 2) await new Promise((go) => setImmediate(go))
    expect(unknown.now).toBeUndefined()
  })

  test('are not asked for if they are given as IP addresses, or not at all', async () => {
    const source = open({ greeter: '127.0.0.1:8080' })
    const [known, unknown] = [follow(source), follow(source, 'billing')]
    await Promise.all([known.first, unknown.first])
    expect(known.now!.instances.map(({ address }) => address)).toEqual(['127.0.0.1:8080'])
    expect([unknown.now!.instances, server.asked]).toEqual([[], 0])
  })

  test('must be given with a port, or as an SRV name', () => {
    for (const name of ['greeter.example', '_greeter.example', 'greeter.example:x', 7 as unknown as string]) {
      expect(() => dns({ greeter: name })).toThrow(/is not an address/)
    }
  })
})
