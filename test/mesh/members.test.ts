/** Members of a cluster as relays, under virtual time. */
import { expect, test } from 'vitest'
import type { LiveDocument } from '../../src/api/index.ts'
import { cluster } from '../simulator/cluster/cluster.ts'

async function formed(size: number) {
  const world = cluster(size, { seed: 1 })
  world.startAll()
  expect(await world.until(() => world.converged(), 10_000)).toBe(true)
  const done = async <T>(work: Promise<T>): Promise<T> => {
    let isDone = false
    work.finally(() => (isDone = true)).catch(() => undefined)
    expect(await world.until(() => isDone, 30_000)).toBe(true)
    return work
  }
  const nodeOf = (name: string) => world.node(name) ?? expect.unreachable()
  const open = async (name: string, at: string, isUser = false): Promise<LiveDocument> => {
    const process = world.client(name)
    world.partition(
      name,
      world.names.filter((one) => one !== at),
    )
    const client = await done(process.connect(isUser ? { user: name, password: name } : undefined))
    return done(client.store.doc('notes/7'))
  }
  return { world, done, nodeOf, open }
}

const type = (note: LiveDocument, text: string) =>
  note.change((doc) => doc.text('body').insert(doc.text('body').length, text))
const texts = (...notes: LiveDocument[]) => notes.map((note) => note.text('body').toString())
const seenBy = (note: LiveDocument) => [...note.presence.others().values()]

test('a minority goes on together, and afterwards each change is in the log once', async () => {
  const { world, done, open } = await formed(5)
  const [ann, ben, cleo] = [await open('ann', 'n1'), await open('ben', 'n1'), await open('cleo', 'n2')]
  await done(type(ann, '0').anchored())
  await world.run(500)
  for (const name of ['n3', 'n4', 'n5']) world.kill(name)
  const receipts = []
  for (const [at, note] of [ann, ben, cleo, ann].entries()) {
    receipts.push(type(note, `${at + 1}`))
    await world.run(300)
  }
  expect(texts(ann, ben, cleo)).toEqual(['01234', '01234', '01234'])
  expect(new Set(receipts.map(({ state }) => state))).toEqual(new Set(['local']))
  world.start('n3')
  await done(Promise.all(receipts.map((receipt) => receipt.anchored())))
  expect((await done(ben.read())).value()).toEqual({ body: '01234' })
})

test('presence crosses members, reaches embedded nodes, and comes back with its member', async () => {
  const { world, done, nodeOf, open } = await formed(3)
  const [ann, ben] = [await open('ann', 'n1'), await open('ben', 'n2')]
  ann.presence.set('ann')
  const embedded = await done(nodeOf('n3').store.presence('notes/7'))
  const elsewhere = await done(nodeOf('n3').store.presence('notes/8'))
  elsewhere.set('elsewhere')
  await world.run(100)
  expect([seenBy(ann), seenBy(ben), [...embedded.others().values()]]).toEqual([[], ['ann'], ['ann']])
  world.kill('n1')
  await world.run(100)
  expect(seenBy(ben)).toEqual([])
  world.start('n1')
  await world.run(5_000)
  expect(seenBy(ben)).toEqual(['ann'])
  await done(ann.close())
  await world.run(100)
  expect(seenBy(ben)).toEqual([])
})

test('a member passes changes on only from who may write to who may read', async () => {
  const { world, done, nodeOf, open } = await formed(3)
  const { auth } = nodeOf('n1')
  await done(auth.userAdd('root', { password: 'root' }))
  await done(auth.userGrantRole('root', 'root'))
  for (const name of ['reader', 'former']) {
    await done(auth.roleAdd(name))
    await done(auth.roleGrantPermission(name, { access: 'read', key: 'notes/7' }))
    await done(auth.userAdd(name, { password: name }))
    await done(auth.userGrantRole(name, name))
  }
  await done(auth.enable())
  const [root, reader, former] = [
    await open('root', 'n1', true),
    await open('reader', 'n1', true),
    await open('former', 'n1', true),
  ]
  former.presence.set('former')
  reader.presence.set('reader')
  await done(auth.userRevokeRole('former', 'former'))
  await world.run(500)
  for (const name of ['n2', 'n3']) world.kill(name)
  root.presence.set('root')
  type(root, 'secret')
  await world.run(3_000)
  type(reader, '!')
  await world.run(3_000)
  expect(texts(root, reader, former)).toEqual(['secret', 'secret!', ''])
  expect([root, reader, former].map(seenBy)).toEqual([['reader'], ['root'], []])
})
