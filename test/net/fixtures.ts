/** The transports as fixtures of the compliance suites. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemScheduler } from '../../base/index.ts'
import {
  type Encryption,
  type Listener,
  MemoryNetwork,
  socketTransport,
  type Transport,
  webTransport,
  wsTransport,
} from '../../net/node.ts'
import { bufferLimit, frameLimit, type TransportFixture } from '../compliance/transport.ts'
import { seededRandom, VirtualTime } from './schedulers.ts'
import { socketOf } from './page-socket.ts'
import { dialing, listening, secured, testCredentials } from './tls-fixtures.ts'

const limits = { maxFrameBytes: frameLimit, maxBufferedBytes: bufferLimit }

/** Two hosts of a memory network under virtual time. */
export async function memoryFixture(): Promise<TransportFixture> {
  const time = new VirtualTime()
  const network = new MemoryNetwork({ scheduler: time, clock: time, random: seededRandom(1), limits })
  return {
    server: network.transport('a'),
    client: network.transport('b'),
    scheduler: time,
    address: 'a:0',
    nowhere: 'a:1',
    until: (promise) => time.until(promise),
    close: async () => {},
  }
}

/** WebSockets over the loopback interface. */
export function wsFixture(): Promise<TransportFixture> {
  return socketFixture(wsTransport({ scheduler: systemScheduler, ...limits }))
}

/** WebSockets over TLS, with certificates on both ends. */
export async function tlsFixture(): Promise<TransportFixture> {
  const { user } = await testCredentials()
  return socketFixture(secured(await listening('never'), limits), secured(dialing('never', user), limits))
}

/** Sockets without HTTP, plain and in TLS. */
export function tcpFixture(): Promise<TransportFixture> {
  const transport = socketTransport({ scheduler: systemScheduler, ...limits })
  return socketFixture(transport, transport, () => 'tcp:127.0.0.1:0')
}

export async function tcpTlsFixture(): Promise<TransportFixture> {
  const { user } = await testCredentials()
  const of = (encryption: Encryption): Transport =>
    socketTransport({ scheduler: systemScheduler, ...limits, encryption })
  return socketFixture(of(await listening('never')), of(dialing('never', user)), () => 'tcp:127.0.0.1:0')
}

/** Unix domain sockets in a temporary directory. */
export async function unixFixture(): Promise<TransportFixture> {
  const transport = socketTransport({ scheduler: systemScheduler, ...limits })
  const directory = mkdtempSync(join(tmpdir(), 'unix-'))
  let files = 0
  const fixture = await socketFixture(transport, transport, () => `unix:${directory}/${files++}.sock`)
  return {
    ...fixture,
    close: async () => {
      await fixture.close()
      rmSync(directory, { recursive: true })
    },
  }
}

const anyAddress = '127.0.0.1:0'

async function socketFixture(
  inner: Transport,
  client = inner,
  free: () => string = () => anyAddress,
): Promise<TransportFixture> {
  const listeners: Listener[] = []
  const server: Transport = {
    dial: inner.dial,
    listen: async (address, accept) => {
      const listener = await inner.listen(address === anyAddress ? free() : address, accept)
      listeners.push(listener)
      return listener
    },
  }
  const unused = await inner.listen(free(), () => {})
  await unused.close()
  return {
    server,
    client,
    scheduler: systemScheduler,
    address: anyAddress,
    nowhere: unused.address,
    until: (promise) => promise,
    close: async () => {
      for (const listener of listeners) await listener.close()
    },
  }
}

/** A web page's WebSocket at the near end, as the library `ws` imitates it. */
export async function webFixture(): Promise<TransportFixture> {
  const client = webTransport({ scheduler: systemScheduler, ...limits, WebSocket: socketOf() })
  return socketFixture(wsTransport({ scheduler: systemScheduler, ...limits }), client)
}
