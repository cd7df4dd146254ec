import { describe, expect, test } from 'vitest'
import { silentLogger, utf8 } from '../../../base/index.ts'
import type { Instance, Source } from '../../../src/platform/service/discovery/discovery.ts'
import { decodeDns, encodeDns } from '../../../src/platform/service/discovery/dns-message.ts'
import { mdns } from '../../../src/platform/service/discovery/mdns.ts'
import type {
  MulticastSocket,
  OpenMulticast,
  PacketHandler,
} from '../../../src/platform/service/discovery/multicast.ts'
import { VirtualTime, seededRandom } from '../../net/schedulers.ts'

/** A subnet in memory: every packet reaches everybody, its sender included. */
class Subnet {
  readonly time = new VirtualTime()
  readonly packets: Uint8Array[] = []
  /** The packets that were meant only for their own machine. */
  readonly confined: Uint8Array[] = []
  readonly lines: string[] = []
  private readonly members = new Map<PacketHandler, string>()

  socket(machine: string): OpenMulticast {
    return (take) => {
      this.members.set(take, machine)
      const socket: MulticastSocket = {
        send: (packet, isLocal) => {
          if (isLocal) this.confined.push(packet)
          this.send(packet, machine)
        },
        close: () => void this.members.delete(take),
      }
      return Promise.resolve(socket)
    }
  }

  send(packet: Uint8Array, from: string): void {
    this.packets.push(packet)
    this.time.after(1, () => {
      for (const [take, machine] of this.members) take(packet, () => machine === from)
    })
  }

  source(machine: string, namespace = 'default'): Source {
    const { time } = this
    const logger = { ...silentLogger, warn: (_: object, message: string) => void this.lines.push(message) }
    const ports = { clock: time, scheduler: time, random: seededRandom(machine.length), logger, namespace }
    return mdns({ socket: this.socket(machine) }).open(ports)
  }
}

const greeter: Instance = {
  id: '7f3a',
  service: 'greeter',
  address: '10.0.0.1:7000',
  user: 'default/greeter',
  version: '1.2.0',
  metadata: { zone: 'north', rule: 'a=b' },
}

const addresses = (following: ReturnType<Source['follow']>): string[] | undefined =>
  following.now?.instances.map(({ address }) => address)

describe('services in one subnet', () => {
  test('answer those who ask, and are gone when they say goodbye', async () => {
    const subnet = new Subnet()
    const registration = await subnet.source('a').register!([greeter])
    await subnet.time.pass(5_000)
    const caller = subnet.source('b')
    let changes = 0
    const following = caller.follow('greeter', () => changes++)
    expect(following.now).toBeUndefined()
    await subnet.time.until(following.first)
    expect(following.now).toEqual({ instances: [greeter], revision: 0, state: 'live', ageMs: 0 })
    expect(await subnet.time.until(caller.services())).toEqual([{ name: 'greeter', instances: 1, versions: ['1.2.0'] }])
    await registration.close()
    await subnet.time.pass(10)
    expect(addresses(following)).toEqual([])
    expect(changes).toBeGreaterThan(0)
  })

  test.each([0, 300, 900])('are found by a caller that starts %i ms after another was answered', async (delayMs) => {
    const subnet = new Subnet()
    await subnet.source('a').register!([greeter])
    await subnet.time.pass(5_000)
    const first = subnet.source('b')
    await subnet.time.until(first.follow('greeter', () => undefined).first)
    await first.close()
    await subnet.time.pass(delayMs)
    const second = subnet.source('c').follow('greeter', () => undefined)
    await subnet.time.until(second.first)
    expect(addresses(second)).toEqual(['10.0.0.1:7000'])
  })

  test('are found again by a caller that was idle, and did not ask meanwhile', async () => {
    const subnet = new Subnet()
    await subnet.source('a').register!([greeter])
    const caller = subnet.source('b')
    await subnet.time.until(caller.services())
    await subnet.time.pass(600_000)
    expect(subnet.time.pending).toBe(0)
    const following = caller.follow('greeter', () => undefined)
    await subnet.time.until(following.first)
    expect(addresses(following)).toEqual(['10.0.0.1:7000'])
  })

  test('answer each step of a browser unless it knows the answer, and do not withdraw their shared type', async () => {
    const subnet = new Subnet()
    const registration = await subnet.source('a').register!([greeter])
    await subnet.time.pass(5_000)
    const ask = async (name, type, records = []) => {
      subnet.send(encodeDns({ id: 0, isResponse: false, questions: [{ name, type }], records }), 'b')
      subnet.packets.length = 0
      await subnet.time.pass(1_100)
      const all = subnet.packets.flatMap((packet) => decodeDns(packet).records)
      return all.find((one) => one.type === type && one.name.join() === name.join())
    }
    const type = await ask(['_services', '_dns-sd', '_udp', 'local'], 'PTR')
    const pointer = await ask(type.target, 'PTR')
    expect((await ask(pointer.target, 'TXT')).texts).toContain('service=greeter')
    expect(await ask((await ask(pointer.target, 'SRV')).target, 'A')).toMatchObject({ address: '10.0.0.1' })
    expect(await ask(type.target, 'PTR', [{ ...pointer, ttlSeconds: 29 }])).toEqual(pointer)
    expect(await ask(type.target, 'PTR', [pointer])).toBeUndefined()
    await registration.close()
    expect(decodeDns(subnet.packets[0]!).records.map(({ name }) => name[0])).not.toContain('_services')
  })

  test('at a loopback address keep their packets on their machine, and answer no other', async () => {
    const subnet = new Subnet()
    const app = subnet.source('a')
    await app.register!([{ ...greeter, address: '127.0.0.1:7000' }])
    subnet.source('b').follow('greeter', () => undefined)
    await subnet.time.pass(60_000)
    await app.close()
    expect(subnet.packets.filter((packet) => decodeDns(packet).isResponse)).toEqual(subnet.confined)
    expect(subnet.confined.length).toBe(3)
  })

  test('are heard of as soon as they start', async () => {
    const subnet = new Subnet()
    const following = subnet.source('b').follow('greeter', () => undefined)
    await subnet.time.until(following.first)
    expect([subnet.time.monotonicMs(), addresses(following)]).toEqual([1_300, []])
    await subnet.source('a').register!([greeter, { ...greeter, service: 'billing' }])
    await subnet.time.pass(10)
    expect(addresses(following)).toEqual(['10.0.0.1:7000'])
  })

  test('are forgotten a minute after they were last heard of, and kept while they answer', async () => {
    const subnet = new Subnet()
    const app = subnet.source('a')
    await app.register!([greeter])
    const following = subnet.source('b').follow('greeter', () => undefined)
    await subnet.time.pass(600_000)
    expect(addresses(following)).toEqual(['10.0.0.1:7000'])
    // As if the process were killed: it sends no goodbye.
    subnet.send = () => undefined
    await subnet.time.pass(90_000)
    expect(addresses(following)).toEqual([])
  })

  test('are those of the same namespace, and at loopback addresses those of the same machine', async () => {
    const subnet = new Subnet()
    await subnet.source('a').register!([{ ...greeter, address: '127.0.0.1:7000' }])
    await subnet.source('a', 'shop').register!([greeter])
    const [here, there] = ['a', 'b'].map((machine) => subnet.source(machine).follow('greeter', () => undefined))
    await subnet.time.pass(2_000)
    expect([addresses(here!), addresses(there!)]).toEqual([['127.0.0.1:7000'], []])
  })

  test('may have names and IPv6 addresses, but no sockets in a file system', async () => {
    const subnet = new Subnet()
    const places = ['[2001:db8::1]:7000', 'box.example:7000', 'unix:run/greeter.sock']
    await subnet.source('a').register!(places.map((address) => ({ ...greeter, address })))
    const following = subnet.source('b').follow('greeter', () => undefined)
    await subnet.time.pass(1_000)
    expect(addresses(following)).toEqual(places.slice(0, 2))
    const long = { ...greeter, metadata: { note: 'x'.repeat(300) } }
    await expect(subnet.source('a').register!([long])).rejects.toMatchObject({ code: 'InvalidArgument' })
  })

  test('answer no more than once a second, however often somebody asks', async () => {
    const subnet = new Subnet()
    await subnet.source('a').register!([greeter])
    await subnet.time.pass(5_000)
    subnet.packets.length = 0
    const question = { name: ['_nitrostate', '_tcp', 'local'], type: 'ANY' as const }
    const packet = encodeDns({ id: 0, isResponse: false, questions: [question], records: [] })
    for (let i = 0; i < 1_000; i++) {
      subnet.send(packet, 'evil')
      await subnet.time.pass(10)
    }
    expect(subnet.packets.length - 1_000).toBeLessThan(11)
  })

  test('do not mind strange packets, of which the log has one line', async () => {
    const subnet = new Subnet()
    await subnet.source('a').register!([greeter])
    const following = subnet.source('b').follow('greeter', () => undefined)
    for (const packet of [utf8('hello'), new Uint8Array(10_000), new Uint8Array(0)]) subnet.send(packet, 'evil')
    await subnet.time.pass(1_000)
    expect(addresses(following)).toEqual(['10.0.0.1:7000'])
    expect(subnet.lines.length).toBe(2)
  })

  test('can not be found without a socket', async () => {
    const socket = () => Promise.reject(new Error('no network'))
    const subnet = new Subnet()
    const { time } = subnet
    const ports = { clock: time, scheduler: time, random: seededRandom(1), logger: silentLogger, namespace: 'default' }
    const source = mdns({ socket }).open(ports)
    await expect(source.follow('greeter', () => undefined).first).rejects.toThrow('no network')
    await expect(source.services()).rejects.toThrow('no network')
    await source.close()
  })
})
