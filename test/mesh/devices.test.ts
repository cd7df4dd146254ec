/** Documents on devices in a mesh: while the log is unreachable, and after they reconnect to it. */
import { expect, test } from 'vitest'
import { NitroError, below } from '../../base/index.ts'
import type { DocumentOptions } from '../../src/api/index.ts'
import { MeshFixture } from './fixture.ts'
import type { Device } from './fixture.ts'

async function pair(options?: DocumentOptions) {
  const shed = new MeshFixture()
  const [a, b] = [await shed.device('a', options), await shed.device('b', options)]
  await shed.time.pass(2_000)
  const take = async (device: Device, text: string) => {
    const receipt = device.type(text)
    await shed.time.pass(20)
    return receipt
  }
  return { shed, time: shed.time, a, b, take }
}

test('devices without a cluster see each other type, and one of them brings everything into the log', async () => {
  const { shed, time, a, b, take } = await pair()
  const receipts = [await take(a, '1'), await take(b, '2'), await take(a, '3')]
  expect([a.text, b.text]).toEqual(['123', '123'])
  b.online()
  await time.pass(1_000)
  expect(shed.log.value('n')).toEqual({ body: '123' })
  expect(receipts.map(({ state }) => state)).toEqual(['local', 'anchored', 'local'])
  a.online()
  await time.pass(1_000)
  expect(receipts.map(({ state }) => state)).toEqual(['anchored', 'anchored', 'anchored'])
  expect([shed.log.value('n'), a.note.open, b.note.open]).toEqual([{ body: '123' }, 0, 0])
})

test('the changes of a lost device live on in another one, also over its crash', async () => {
  const { shed, time, a, b, take } = await pair()
  await take(a, 'last words')
  await Promise.all([a.kill(), b.kill()])
  const again = await shed.device('b')
  expect(again.text).toBe('last words')
  again.online()
  await time.pass(3_000)
  expect(shed.log.value('n')).toEqual({ body: 'last words' })
})

test('what fills a document is there once', async () => {
  const { shed, time, a, b, take } = await pair({ initial: (doc) => doc.text('body').insert(0, 'Title ') })
  await take(a, '1')
  await take(b, '2')
  for (const device of [a, b]) device.online()
  await time.pass(3_000)
  expect([shed.log.value('n'), a.text, b.text]).toEqual([{ body: 'Title 12' }, 'Title 12', 'Title 12'])
})

test('a listener may answer a shared change with one of its own', async () => {
  const { shed, time, a, b, take } = await pair()
  b.note.on('change', ({ origin }) => origin === 'remote' && b.type('!'))
  await take(a, '?')
  shed.log.refusals.push(new NitroError('LimitExceeded', 'so they leave one by one'))
  b.online()
  await time.pass(3_000)
  expect([shed.log.value('n'), a.text, b.refused]).toEqual([{ body: '?!' }, '?!', []])
})

test('a newcomer gets more than fits into one message', async () => {
  const { shed, time, a } = await pair()
  for (let i = 0; i < 12; i++) a.type(`${i % 10}`.repeat(200_000))
  const c = await shed.device('c')
  await time.pass(3_000)
  expect([c.text.length, c.text === a.text]).toEqual([2_400_000, true])
})

test('a device that never meets the log follows it through another one, also when history is forgotten', async () => {
  const { shed, time, a, b, take } = await pair()
  a.online()
  await take(a, '1')
  await time.pass(2_000)
  expect(b.text).toBe('1')
  shed.network.partition('a', 'b')
  await take(b, 'b')
  await take(a, '2')
  shed.forget()
  shed.network.healAll()
  await time.pass(20_000)
  expect(a.text.split('').sort().join('')).toBe('12b')
  expect([b.text, shed.log.value('n'), a.refused, b.refused]).toEqual([a.text, { body: a.text }, [], []])
})

test('what a device makes again is there once, where another one has moved it', async () => {
  const { shed, time, a, b, take } = await pair()
  const c = await shed.device('c')
  for (const host of ['a', 'b']) shed.network.partition('c', host)
  c.online()
  await take(c, 'forgotten')
  shed.forget()
  a.note.change((doc) => {
    doc.movableList('tasks').insert(0, ['x', 'y'])
    for (const name of ['x', 'y']) doc.tree('tree').create(undefined, 0, name)
  })
  await time.pass(20)
  b.note.change((doc) => {
    doc.movableList('tasks').move(0, 1)
    const [x, y] = doc.tree('tree').children() as [string, string]
    doc.tree('tree').move(x, y)
  })
  for (const device of [a, b]) device.online()
  await time.pass(5_000)
  expect([b.note.movableList('tasks').values(), b.note.tree('tree').children().length]).toEqual([['y', 'x'], 1])
})

test('a copy that does not know of a floor never shows a void change beside what has become of it', async () => {
  const { shed, time, a, b, take } = await pair()
  a.online()
  await take(a, '1')
  await time.pass(2_000)
  await take(a, '2')
  await take(b, 'b')
  const seen = new Set([a.text.length])
  a.note.on('change', () => seen.add(a.text.length))
  shed.forget()
  b.online()
  await time.pass(5_000)
  expect([Math.max(...seen), a.text.length, b.text]).toEqual([3, 3, a.text])
})

test.each([false, true])(
  'refused shared changes are there once when another device brings them; retried: %s',
  async (isRetried) => {
    const { shed, time, a, b, take } = await pair()
    await take(a, '1')
    await take(a, '2')
    const denied = new NitroError('PermissionDenied', 'no role')
    shed.log.refusals.push(denied, denied)
    a.online()
    await time.pass(3_000)
    expect(a.text).toBe('')
    const told = { error: { code: 'PermissionDenied', executed: 'maybe' } }
    expect(a.refused).toMatchObject([told, told])
    if (isRetried) await time.until(Promise.all(a.refused.map(({ retry }) => retry().anchored())))
    b.online()
    await time.pass(3_000)
    expect([shed.log.value('n'), a.text]).toEqual([{ body: '12' }, '12'])
  },
)

test('shared changes of a clock that is barely too far ahead wait under their names', async () => {
  const { shed, time, a, b, take } = await pair()
  await take(a, '1')
  const details = { reason: 'ahead', wallMs: 0, latestMs: 330_000 }
  shed.log.refusals.push(new NitroError('InvalidArgument', 'ahead', { details }))
  a.online()
  await time.pass(3_000)
  b.online()
  await time.pass(3_000)
  expect([shed.log.value('n'), a.refused]).toEqual([{ body: '1' }, []])
})

test('shared changes of a clock that is a year ahead are made again, once the log refuses the originals for ever', async () => {
  const { shed, time, a, b, take } = await pair()
  await take(a, '1')
  const details = { reason: 'ahead', wallMs: 0, latestMs: 365 * 86_400_000 }
  shed.log.refusals.push(new NitroError('InvalidArgument', 'ahead', { details }))
  a.online()
  await time.pass(1_000)
  expect([shed.log.value('n'), shed.log.documents.get('n')?.isHeld]).toEqual([{}, true])
  shed.forget()
  b.online()
  await time.pass(5_000)
  expect([shed.log.value('n'), b.text, a.refused]).toEqual([{ body: '1' }, '1', []])
})

test('a newcomer gets what a writer that is gone has left with another device', async () => {
  const { shed, time, a, take } = await pair()
  await take(a, 'left')
  await time.pass(70_000)
  await a.kill()
  const c = await shed.device('c')
  await time.pass(20_000)
  expect(c.text).toBe('left')
})

test('a deleted document does not come back through the mesh', async () => {
  const { shed, time, a, b, take } = await pair()
  a.online()
  await take(a, 'old')
  await time.pass(2_000)
  shed.log.remove('n')
  shed.log.tell()
  await time.pass(100)
  await a.kill()
  shed.network.partition('a', 'b')
  const again = await shed.device('a')
  again.online()
  await take(b, 'er')
  shed.network.healAll()
  await time.pass(20_000)
  expect([b.text, again.text, shed.log.value('n')]).toEqual(['older', '', undefined])
})

test('cursors are seen without a cluster, and go with their process', async () => {
  const { time, a, b, take } = await pair()
  await take(a, 'hello')
  const shown = { name: 'ann', cursor: a.note.text('body').anchorAt(2, 'after') }
  const heard: unknown[] = []
  b.note.presence.watch(({ value }) => heard.push(value))
  for (const value of [1, 2, 3, shown]) a.note.presence.set(value)
  await time.pass(100)
  b.note.presence.others().get(a.note.presence.id).name = 'changed by its reader'
  expect([...b.note.presence.others(), ...a.note.presence.others()]).toEqual([[a.note.presence.id, shown]])
  await a.kill()
  await time.pass(20_000)
  expect(heard).toEqual([1, shown, undefined])
})

const storms = Number(process.env['MESH_STORMS'] ?? 8)

test.each(Array.from({ length: storms }, (_, seed) => seed))(
  'nothing is lost or doubled by partitions, crashes, wrong clocks, oversized images and forgotten history: seed %i',
  async (seed) => {
    const shed = new MeshFixture(seed)
    const { time, network, random } = shed
    const hosts = ['a', 'b', 'c', 'd']
    const devices = new Map<string, Device>()
    // None, one or two of the devices are two hours ahead.
    for (const host of hosts.slice(0, seed % 3)) shed.aheadMs.set(host, 7_200_000)
    shed.foldWhenHeld()
    const hasImages = seed % 2 === 1
    for (const host of hosts) devices.set(host, await shed.device(host))
    const pick = (): string => hosts[below(random, hosts.length)] as string
    let typed = ''
    for (let step = 0; step < 120; step++) {
      const host = pick()
      const device = devices.get(host) as Device
      const what = below(random, 20)
      if (hasImages && step % 40 === 20)
        device.note.change((doc) => doc.map('images').set('cat', new Uint8Array(1 << 20)))
      if (what < 10) {
        const letter = String.fromCodePoint(0x4e00 + typed.length)
        typed += letter
        device.note.change((doc) => {
          doc.text('body').insert(below(random, device.text.length + 1), letter)
          doc.counter('count').add(1)
          doc.register('last').set(letter)
        })
      } else if (what < 14) device.online(below(random, 3) === 0)
      else if (what < 16) for (const other of hosts) network.partition(host, other)
      else if (what < 18) network.healAll()
      else if (what < 19) {
        await device.kill()
        devices.set(host, await shed.device(host))
      } else if (shed.log.documents.has('n')) shed.forget()
      await time.pass([0, 1, 5, 100, 1_500][below(random, 5)] as number)
    }
    network.healAll()
    for (const device of devices.values()) device.online()
    await time.pass(30_000)
    const value = shed.log.value('n') as { body: string; count: number }
    expect([value.body.split('').sort().join(''), value.count]).toEqual([typed, typed.length])
    for (const { note, refused } of devices.values()) {
      const others = refused.filter(({ error }) => !hasImages || error.code !== 'LimitExceeded')
      expect([note.value(), note.open, others]).toEqual([value, 0, []])
    }
  },
)
