/** Offline documents in Node: a client with folder storage, connected over real sockets to an in-memory node. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { connect, openNode } from '../../src/index.ts'

test('a device that starts again without a network has its documents, and sends what the log lacks later', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'device-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const storage = join(folder, 'notes')
  await using node = await openNode({ name: 'n1', listen: '127.0.0.1:0' })
  await node.ready()
  const online = { endpoints: [node.address], storage }
  // Nobody listens at port 1.
  const offline = { endpoints: ['127.0.0.1:1'], storage }
  {
    await using client = await connect(online)
    const note = await client.store.doc('notes/7')
    await note.change((doc) => doc.text('body').insert(0, 'hello')).anchored()
  }
  {
    await using client = await connect(offline)
    const note = await client.store.doc('notes/7')
    expect(note.text('body').toString()).toBe('hello')
    note.change((doc) => doc.text('body').insert(5, ' you'))
  }
  await using client = await connect(online)
  const note = await client.store.doc('notes/7')
  expect(note.text('body').toString()).toBe('hello you')
  // The log accepts a change only after the changes that it depends on.
  await note.change((doc) => doc.text('body').insert(9, '!')).anchored()
  expect((await node.store.doc('notes/7')).text('body').toString()).toBe('hello you!')
})
