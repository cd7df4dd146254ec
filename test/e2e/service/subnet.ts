/** Tests that apps discover each other without a cluster, by UDP broadcasts on the loopback network. */
import { createSocket } from 'node:dgram'
import type { Socket } from 'node:dgram'
import { once } from 'node:events'
import { below } from '../../../base/index.ts'
import { seededRandom } from '../../net/schedulers.ts'
import { testSeed } from '../../support/seed.ts'
import { expect, until } from '../harness/index.ts'
import type { Cluster, Report } from '../harness/index.ts'
import type { AppProcess } from './app-process.ts'
import type { Neighbours } from './apps/neighbour.ts'
import { withFixture } from './fixture.ts'
import type { AppFixture } from './fixture.ts'

const broadcast = '127.255.255.255'
const randomPackets = 2_000
/** Larger than the largest packet that apps read. */
const packetBytesMax = 12_000
/** Without a goodbye, an app is listed for a minute. */
const goodbyeMs = 1_000

export async function subnet(report: Report, cluster: Cluster, directory: string): Promise<void> {
  report.section('apps in one subnet')
  const socket = createSocket({ type: 'udp4', reuseAddr: true })
  try {
    // Reserves a free port. Only sockets that also set `reuseAddr` can bind it.
    socket.bind(0, broadcast)
    await once(socket, 'listening')
    socket.setBroadcast(true)
    await withFixture(cluster, directory, 'subnet', (fixture) => neighbours(report, fixture, socket))
  } finally {
    socket.close()
  }
}

async function neighbours(report: Report, fixture: AppFixture, socket: Socket): Promise<void> {
  const { port } = socket.address()
  const start = async (): Promise<AppProcess> => {
    const app = fixture.startAlone('neighbour', { args: [String(port)] })
    await app.prints(/^ready$/m)
    return app
  }
  const announced = announcement(socket)
  const [first, second, third] = await Promise.all([start(), start(), start()])

  await report.check('three find and call each other', () => waitForDiscovery([first, second, third]))

  await report.check('one that ends leaves the lists at once', async () => {
    await third.stop()
    await waitForDiscovery([first, second], goodbyeMs)
  })

  await report.check(`strange packets end nobody, and a new one is found after them (seed ${testSeed})`, async () => {
    const packets = [...malformedPackets(await announced, testSeed)]
    for (const packet of packets) await new Promise((resolve) => socket.send(packet, port, broadcast, resolve))
    for (const app of [first, second]) await until('it has read them', () => app.err.includes('packet of the subnet'))
    await waitForDiscovery([first, second, await start()])
    return `${packets.length} packets`
  })

  await report.check('after kill -9 all calls go to the others', async () => {
    await second.kill()
    const { listed, answered } = await first.ask<Neighbours>()
    expect(answered.length === 2 && !answered.includes(second.pid), `${answered.join(', ')} answered`)
    return `${listed.length} are listed, ${answered.length} answer`
  })
}

/** Waits until each app lists and reaches exactly these apps. */
async function waitForDiscovery(apps: readonly AppProcess[], timeoutMs?: number): Promise<void> {
  const pids = apps.map(({ pid }) => pid).sort((one, other) => one - other)
  const wanted = JSON.stringify({ listed: pids, answered: pids } satisfies Neighbours)
  for (const app of apps) {
    let found = ''
    const look = async (): Promise<boolean> => (found = JSON.stringify(await app.ask<Neighbours>())) === wanted
    await until(`${app.pid} finds ${pids.join(', ')}`, look, { timeoutMs, everyMs: 5, why: () => found })
  }
}

/** Resolves with the first announcement packet of an app. */
function announcement(socket: Socket): Promise<Buffer> {
  return new Promise((resolve) => {
    socket.on('message', (packet) => {
      if (packet.includes('service=neighbour')) resolve(packet)
    })
  })
}

/** Yields every truncation of an announcement, then random packets. */
function* malformedPackets(whole: Buffer, seed: number): Generator<Uint8Array> {
  for (let end = 0; end < whole.length; end++) yield whole.subarray(0, end)
  const random = seededRandom(seed)
  for (let i = 0; i < randomPackets; i++) {
    yield Uint8Array.from({ length: below(random, packetBytesMax) }, () => below(random, 256))
  }
}
