/** Links to a node from web pages with an allowed origin. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { systemScheduler as scheduler } from '../../base/index.ts'
import { connectSession, webTransport } from '../../net/index.ts'
import { connect, openNode, ownerOf } from '../../src/index.ts'
import type { Node } from '../../src/index.ts'
import { socketOf } from '../net/page-socket.ts'
import { peer } from '../net/peers.ts'

const page = 'https://app.example'
const dataDir = mkdtempSync(join(tmpdir(), 'page-links-'))
const transport = webTransport({ scheduler, WebSocket: socketOf(page) })
let node: Node

beforeAll(async () => {
  node = await openNode({ name: 'n1', dataDir, listen: '127.0.0.1:0', allowOrigin: [page] })
  await node.ready()
})
afterAll(async () => {
  await node.close()
  rmSync(dataDir, { recursive: true })
})

test('a page is a client', async () => {
  const client = await connect({ endpoints: [node.address], ports: { transport } })
  await client.store.put('a', '1')
  expect((await node.store.get('a'))?.text()).toBe('1')
  await client.close()
})

test('a page is no member, whatever it says', async () => {
  const link = await transport.dial(node.address, { timeoutMs: 5_000 })
  const session = connectSession(link, peer('n2'), { scheduler, timeoutMs: 5_000, verify: () => undefined })
  await expect(session).rejects.toMatchObject({ code: 'PermissionDenied', message: expect.stringContaining(page) })
})

test('a page is no owner, even with the proof of one', async () => {
  const owner = await ownerOf(dataDir)
  const asOwner = connect({ endpoints: [node.address], owner, ports: { transport } })
  await expect(asOwner).rejects.toMatchObject({
    code: 'PermissionDenied',
    message: expect.stringContaining('web page'),
  })
  await (await connect({ endpoints: [node.address], owner })).close()
})
