/** Links over a socket that both ends have already. */
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import type { AddressInfo, Socket } from 'node:net'
import { expect, test } from 'vitest'
import { systemScheduler } from '../../base/index.ts'
import { acceptOver } from '../../net/node.ts'
import { dial } from '../../net/sockets/ws-dial.ts'
import { loadWs } from '../../net/sockets/ws-loader.ts'
import { linkSettings } from '../../net/sockets/ws.ts'
import { codeOf, Recorder } from '../compliance/transport.ts'

async function pair(): Promise<[Socket, Socket]> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const near = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const [far] = (await once(server, 'connection')) as [Socket]
  server.close()
  return [near, far]
}

test('carry frames both ways and end at both ends', async () => {
  const [near, far] = await pair()
  await loadWs()
  const [accepted, dialed] = await Promise.all([
    acceptOver(far, systemScheduler, {}),
    dial('localhost:1', { timeoutMs: 5_000 }, linkSettings({ scheduler: systemScheduler }), () => near),
  ])
  const [one, other] = [new Recorder(), new Recorder()]
  accepted.start(one.handlers)
  dialed.start(other.handlers)
  accepted.send(Uint8Array.of(1))
  dialed.send(new Uint8Array(300_000).fill(2))
  await Promise.all([one.when(() => one.frames.length === 1), other.when(() => other.frames.length === 1)])
  expect([one.frames[0]?.length, other.frames[0]]).toEqual([300_000, Uint8Array.of(1)])
  dialed.close()
  await Promise.all([one.when(() => one.ends.length === 1), other.when(() => other.ends.length === 1)])
})

test('whose other end leaves before there is one are refused', async () => {
  const [near, far] = await pair()
  const accepting = acceptOver(far, systemScheduler, {})
  near.destroy()
  expect(await codeOf(accepting)).toBe('ConnectionClosed')
})

test('whose socket fails while the library loads are refused', async () => {
  const [near, far] = await pair()
  const accepting = acceptOver(far, systemScheduler, {})
  far.destroy(new Error('reset'))
  expect(await codeOf(accepting)).toBe('ConnectionClosed')
  near.destroy()
})
