/**
 * The sockets of mDNS discovery. Packets go to the broadcast address of the loopback network, so they stay on this
 * machine.
 */
import { createSocket } from 'node:dgram'
import type { Socket } from 'node:dgram'
import { once } from 'node:events'
import { afterEach, describe, expect, test } from 'vitest'
import { silentLogger, utf8 } from '../../../base/index.ts'
import { decodeDns } from '../../../src/platform/service/discovery/dns-message.ts'
import { mdns } from '../../../src/platform/service/discovery/mdns.ts'
import { systemMulticast } from '../../../src/platform/service/discovery/multicast.ts'
import type { MulticastSocket } from '../../../src/platform/service/discovery/multicast.ts'
import { VirtualTime, seededRandom } from '../../net/schedulers.ts'

const broadcast = '127.255.255.255'
const closing: (() => void)[] = []

afterEach(() => {
  for (const close of closing.splice(0)) close()
})

/** A socket that can broadcast, from a port that was free. */
async function rawSocket(): Promise<Socket> {
  const socket = createSocket({ type: 'udp4', reuseAddr: true })
  closing.push(() => socket.close())
  socket.bind(0, broadcast)
  await once(socket, 'listening')
  socket.setBroadcast(true)
  return socket
}

interface ReceivedPacket {
  readonly text: string
  readonly isOwn: boolean
}

/** Records the packets that one socket receives, in order. */
class PacketRecorder {
  private readonly packets: ReceivedPacket[] = []
  private wake: () => void = () => undefined

  async open(port: number): Promise<MulticastSocket> {
    const socket = await systemMulticast({ broadcast, port })((packet, isOwn) => {
      this.packets.push({ text: Buffer.from(packet).toString(), isOwn: isOwn() })
      this.wake()
    })
    closing.push(() => socket.close())
    return socket
  }

  async next(): Promise<ReceivedPacket> {
    while (this.packets.length === 0) await new Promise<void>((resolve) => (this.wake = resolve))
    return this.packets.shift() as ReceivedPacket
  }
}

// Other systems have no broadcast on the loopback network.
describe.skipIf(process.platform !== 'linux')('sockets with a broadcast address', () => {
  test('reach each other on one port, and know that a packet came from this machine', async () => {
    const { port } = (await rawSocket()).address()
    const [one, other] = [new PacketRecorder(), new PacketRecorder()]
    const socket = await one.open(port)
    await other.open(port)
    socket.send(utf8('hello'))
    const heard = { text: 'hello', isOwn: true }
    expect([await one.next(), await other.next()]).toEqual([heard, heard])
  })

  test('take nothing from other ports', async () => {
    const [member, stranger] = [await rawSocket(), await rawSocket()]
    const { port } = member.address()
    const ear = new PacketRecorder()
    await ear.open(port)
    for (const socket of [stranger, member]) {
      const text = socket === member ? 'member' : 'stranger'
      await new Promise((resolve) => socket.send(text, port, broadcast, resolve))
    }
    expect((await ear.next()).text).toBe('member')
  })

  test('send the goodbye of an app that closes at once', async () => {
    const listener = await rawSocket()
    const { port } = listener.address()
    const goodbye = new Promise<void>((resolve) => {
      listener.on('message', (packet) => {
        if (decodeDns(packet).records.some(({ ttlSeconds }) => ttlSeconds === 0)) resolve()
      })
    })
    const time = new VirtualTime()
    const ports = { clock: time, scheduler: time, random: seededRandom(1), logger: silentLogger, namespace: 'default' }
    const source = mdns({ broadcast, port }).open(ports)
    const instance = { id: '7f3a', service: 'greeter', address: '127.0.0.1:7000', user: undefined, version: '1.0.0' }
    await source.register!([{ ...instance, metadata: {} }])
    await source.close()
    await expect(goodbye).resolves.toBeUndefined()
  })
})

describe('options of mdns', () => {
  test.each<[string, unknown]>([
    ['interface', 'eth0'],
    ['broadcast', 'everybody'],
    ['broadcast', '224.0.0.251'],
    ['broadcast', '127.0.0.1'],
    ['broadcast', 7],
    ['port', 0],
    ['port', 65_536],
    ['port', '5353'],
    ['prot', 5353],
  ])('are refused by name when wrong: %s %j', (name, value) => {
    const error = expect.objectContaining({ code: 'InvalidArgument', message: expect.stringContaining(name) })
    expect(() => mdns({ [name]: value })).toThrow(error)
  })

  test('name an interface or a broadcast address, not both', () => {
    expect(() => mdns({ interface: '127.0.0.1', broadcast })).toThrow(/^interface is "127.0.0.1"; it must be omitted/)
  })
})
