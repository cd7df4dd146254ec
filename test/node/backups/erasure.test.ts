/** What a compaction with `erase` leaves in the bytes of backups, under virtual time. */
import { promisify } from 'node:util'
import { describe, expect, test } from 'vitest'
import { concatBytes, silentLogger } from '../../../base/index.ts'
import { defineProgram } from '../../../execution/index.ts'
import { createApp } from '../../../src/platform/service/index.ts'
import { sessionStore } from '../../../src/integrations/index.ts'
import { ArchiveWorld } from './archive-world.ts'
import { backupOf, erase, fill, kinds, secretsIn, single, small } from './secrets.ts'

test('an erasure without a revision is refused', async () => {
  const { store } = (await single()).node
  await expect(store.compact(undefined, { erase: true })).rejects.toThrow('revision is missing')
  await expect(store.compact({ erase: true })).rejects.toThrow('revision is an object')
})

test('every kind of deleted value is gone from the next backup, and live ones stay', async () => {
  const notes = defineProgram({
    name: 'notes',
    version: 1,
    methods: {
      set: (tx, value) => tx.put('note', value),
      swap(tx, value) {
        const before = tx.get('note')
        tx.put('note', value)
        return before
      },
    },
  })
  const { world, node } = await single({ programs: [notes] })
  const { store, streams } = node
  await fill(node)
  await using app = createApp({ cluster: node, ports: world.clientPorts })
  await using idle = await world.connect('a')
  const [people, sessions] = [store.collection('people/'), sessionStore(store)]
  const [users, mails] = [app.records('users', { indexes: ['email'] }), app.queue('mails')]
  await people.put('ada', { address: 'SECRET-collection' })
  await promisify(sessions.set)('id', { token: 'SECRET-session' })
  await users.put('ada', { email: 'SECRET-record' })
  await mails.add({ to: 'SECRET-job' })
  await streams.append('shop/s', [{ value: 'SECRET-block'.padEnd(70_000) }, { value: 'SECRET-tail' }])
  await node.programs.notes.set('SECRET-program')
  const doc = await store.doc('SECRET-title')
  await doc.change((one) => one.text('body').insert(0, 'SECRET-document')).anchored()
  await doc.close()
  await store.put('live', 'SECRET-live')
  expect(secretsIn(await backupOf(node))).toEqual(kinds)

  await people.put('ada', { address: 'another' })
  await promisify(sessions.destroy)('id')
  await users.delete('ada')
  await new Promise((resolve) => mails.work(resolve))
  await streams.remove('shop/s')
  await idle.programs.call('notes', 'swap', 'another')
  await store.deleteDoc('SECRET-title')
  await world.pass(1_000)
  expect(secretsIn(await backupOf(node))).toEqual(kinds.filter((kind) => kind !== 'block' && kind !== 'tail'))
  await erase(node)
  expect(secretsIn(await backupOf(node))).toEqual(['live'])
})

test('an erasure without a revision is refused', async () => {
  const { node } = await single()
  await expect(node.store.compact(undefined, { erase: true })).rejects.toThrow('revision is missing')
})

test('a member that stops halfway finishes by itself, and says so', async () => {
  const { world, node } = await single({ sizes: small })
  await fill(node)
  await erase(node)
  await node.close()
  const lines = []
  const again = await world.open('a', {
    sizes: small,
    logger: { ...silentLogger, info: (_, line) => lines.push(line) },
  })
  await again.ready()
  expect(again.replica.group.flusher.isErasing).toBe(true)
  await world.pass(10_000)
  expect(lines.filter((line) => line.includes('erased'))).toHaveLength(1)
  expect(secretsIn(await backupOf(again))).toEqual([])
  await again.close()
})

test('a backup that is running stays whole, and holds the next one back only if the disk has no room for both', async () => {
  const { world, node } = await single({ sizes: small })
  await fill(node)
  const running = node.admin.snapshot()[Symbol.asyncIterator]()
  const chunks = [(await running.next()).value.slice()]
  await erase(node)
  Object.defineProperty(node.replica.dataDirectory.space, 'spareBytes', { value: 0, configurable: true })
  await expect(backupOf(node)).rejects.toThrow('has deleted data to erase first')
  delete node.replica.dataDirectory.space.spareBytes
  expect(secretsIn(await backupOf(node))).toEqual([])
  await world.pass(1_000)
  for (let next = await running.next(); !next.done; next = await running.next()) chunks.push(next.value.slice())
  expect(secretsIn(concatBytes(chunks))).toEqual(['name', 'value'])
})

describe('a continuous backup', () => {
  async function secretsByChain(world) {
    const chains = new Map()
    for (const name of (await world.files.list('archive')).sort()) {
      const chain = /Z-([0-9a-f]+)/.exec(name)?.[1]
      if (chain) chains.set(chain, [...(chains.get(chain) ?? []), await world.files.readFile(`archive/${name}`)])
    }
    return [...chains.values()].map((files) => secretsIn(concatBytes(files)).length)
  }

  test('begins one new chain without the data, and keeps the shipped files', async () => {
    await using world = new ArchiveWorld(50)
    const errors = []
    const logger = { ...silentLogger, error: (fields) => errors.push(fields) }
    const node = await world.start('a', {}, { sizes: small, logger })
    await fill(node)
    await world.pass(2_000)
    await erase(node)
    const { revision } = await node.store.put('later', '1')
    await world.pass(8_000)
    expect([await secretsByChain(world), errors]).toEqual([[2, 0], []])
    expect((await world.merge()).revision).toBeGreaterThan(revision)
    expect(secretsIn(await world.files.readFile('archive/merged'))).toEqual([])
  })
})
