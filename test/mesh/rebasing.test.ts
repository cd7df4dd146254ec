/** Two devices agree on a sentence without the cluster, which drops the document's history meanwhile. */
import { expect, test } from 'vitest'
import { MeshFixture } from './fixture.ts'

const agreed = 'Plan. Give 20 mg daily.'

function correct(doc): void {
  doc.text('body').delete(11, 3)
  doc.text('body').insert(11, '20')
  doc.counter('corrections').add(1)
}

function skipDays({ time }: MeshFixture, days: number): void {
  const before = time.wallMs.bind(time)
  time.wallMs = () => before() + days * 86_400_000
}

async function collaborated(earlierWriters = 0) {
  const shed = new MeshFixture()
  const { time } = shed
  const office = await shed.device('c', {}, false)
  office.online()
  await time.until(office.type('Plan. ').anchored())
  shed.addWriters(earlierWriters)
  skipDays(shed, 40)
  const [ann, ben] = [await shed.device('a'), await shed.device('b')]
  for (const device of [ann, ben]) device.online()
  await time.pass(2_000)
  for (const device of [ann, ben]) device.online(false)
  const written = ann.type('Give 500 mg daily.')
  await time.pass(2_000)
  const corrected = ben.note.change(correct)
  await time.pass(2_000)
  expect(ann.text).toBe(agreed)
  shed.addWriters(1)
  return { shed, time, ann, ben, receipts: [written, corrected] }
}

test.each([['ann'], ['ben'], ['ann', 'ben']].map((first) => ({ first })))(
  'the correction stays if $first return first',
  async ({ first }) => {
    const all = await collaborated()
    const { shed, time, ann, ben, receipts } = all
    shed.network.partition('a', 'b')
    for (const name of first) all[name].online()
    await time.pass(3_000)
    expect(shed.log.value('n')).toEqual({ body: agreed, corrections: 1, views: 1 })
    shed.forget()
    for (const device of [ann, ben]) device.online()
    await time.pass(3_000)
    expect(shed.log.value('n')).toEqual({ body: agreed, corrections: 1, views: 1 })
    expect([receipts.map(({ state }) => state), ann.warnings, ben.warnings]).toEqual([['anchored', 'anchored'], [], []])
  },
)

test('devices that have both rebased go on working together without the cluster', async () => {
  const { shed, time, ann, ben, receipts } = await collaborated()
  for (const host of ['a', 'b']) shed.network.partition('d', host)
  const traveller = await shed.device('d')
  traveller.online()
  await time.pass(500)
  traveller.online(false)
  shed.network.healAll()
  await time.pass(30_000)
  ben.type(' Ben')
  await time.pass(10_000)
  ann.type(' Ann')
  await time.pass(10_000)
  const wanted = { body: `${agreed} Ben Ann`, corrections: 1, views: 1 }
  expect([ann, ben, traveller].map(({ note }) => note.value())).toEqual([wanted, wanted, wanted])
  expect(receipts.map(({ state }) => state)).toEqual(['local', 'local'])
  for (const device of [ann, ben]) device.online()
  await time.pass(5_000)
  expect([shed.log.value('n'), receipts.map(({ state }) => state)]).toEqual([wanted, ['anchored', 'anchored']])
})

test('a document that has forgotten earlier writers still takes the changes', async () => {
  const { shed, time, ben } = await collaborated(1_100)
  ben.online()
  await time.pass(3_000)
  expect([shed.log.value('n').body, ben.refused]).toEqual([agreed, []])
})

test.each([
  { days: 30, isCommitted: false, state: 'anchored' },
  { days: 30, isCommitted: true, state: 'anchored' },
  { days: 32, isCommitted: true, state: 'refused' },
])('after 1,100 other writers and $days days a change is $state; a peer committed it: $isCommitted', async (trial) => {
  const { shed, time, ann, ben, receipts } = await collaborated()
  shed.network.partition('a', 'b')
  ann.online(trial.isCommitted)
  await time.pass(3_000)
  await ann.kill()
  shed.addWriters(1_100)
  skipDays(shed, trial.days)
  shed.addWriters(1)
  shed.log.compacted = shed.log.revision - 1
  ben.online()
  await time.pass(3_000)
  expect([shed.log.value('n'), receipts[1].state]).toEqual([
    { body: agreed, corrections: 1, views: 1_102 },
    trial.state,
  ])
})

test('a reader catches up although the snapshot has none of the writers that it knows', async () => {
  const shed = new MeshFixture()
  const reader = await shed.device('c', {}, false)
  reader.online()
  await shed.time.until(reader.type('Plan.').anchored())
  shed.addWriters(900)
  await shed.time.pass(2_000)
  reader.online(false)
  shed.addWriters(1_010)
  shed.log.compacted = shed.log.revision - 1
  reader.online()
  await shed.time.pass(3_000)
  expect(reader.note.value()).toEqual({ body: 'Plan.', views: 1_910 })
})

test('a correction of text that a restore has removed is left out whole, and kept until it is discarded', async () => {
  const shed = new MeshFixture()
  const { time, log } = shed
  const office = await shed.device('c', {}, false)
  office.online()
  await time.until(office.type('Plan. ').anchored())
  shed.forget()
  const backup = log.backup()
  await time.until(office.type('Give 500 mg daily.').anchored())
  shed.forget()
  await office.kill()
  const ben = await shed.device('b')
  ben.online()
  await time.pass(2_000)
  ben.online(false)
  const receipts = [ben.note.change(correct), ben.note.change((doc) => doc.text('body').insert(0, 'New '))]
  log.restore(backup)
  ben.online()
  await time.pass(3_000)
  receipts.push(ben.refused[0].retry())
  await time.pass(3_000)
  expect(receipts.map(({ state }) => state)).toEqual(['refused', 'anchored', 'refused'])
  expect(log.value('n')).toEqual({ body: 'New Plan. ' })
  await ben.kill()
  const again = await shed.device('b')
  await time.pass(100)
  expect(again.warnings.map(({ kept }) => kept.read().text('body').toString())).toEqual([`New ${agreed}`])
  await time.until(again.warnings[0].kept.discard())
  await again.kill()
  const last = await shed.device('b')
  await time.pass(100)
  expect(last.warnings).toEqual([])
})
