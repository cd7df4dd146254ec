/** Changes with long values or fractions, from the handle to a whole cluster under virtual time. */
import { expect, test } from 'vitest'
import { NitroError } from '../../base/index.ts'
import { cluster } from '../simulator/cluster/cluster.ts'
import { Fixture } from './fixture.ts'

const kibibytes = (count: number): string => 'x'.repeat(count << 10)

async function formed() {
  const world = cluster(1, { seed: 1 })
  world.startAll()
  const client = await world.answer(world.client('ann').connect())
  const refused = []
  const open = async (given = {}) => {
    const note = await world.answer(client.store.doc('a', given))
    note.on('refused', ({ error }) => refused.push(error))
    return note
  }
  const outcome = (receipt) =>
    world.answer(
      receipt.anchored().then(
        () => 'anchored',
        (error) => error.code,
      ),
    )
  return { world, client, open, refused, outcome }
}

test('an image and its caption become visible together', async () => {
  const { world, open, outcome } = await formed()
  const [ann, ben] = [await open(), await open()]
  const seen = new Set()
  ben.on('change', () => seen.add(`${ben.text('body').length} ${JSON.stringify(ben.map('sizes').get('cat'))}`))
  const pasted = ann.change((doc) => {
    doc.text('body').insert(0, kibibytes(600))
    doc.map('sizes').set('cat', 1.5)
  })
  expect(await outcome(pasted)).toBe('anchored')
  expect(await world.until(() => seen.size > 0, 5_000)).toBe(true)
  expect([...seen]).toEqual([`${600 << 10} 1.5`])
})

test('beyond the limit the writer gets one refusal, keeps its later changes, and can paste after deleting', async () => {
  const { world, client, open, refused, outcome } = await formed()
  await world.answer(client.admin.configure({ documentBytes: 1 << 20 }))
  const [ann, ben] = [await open(), await open()]
  const paste = (name) => ann.change((doc) => doc.map('images').set(name, kibibytes(700)))
  expect(await outcome(paste('first'))).toBe('anchored')
  const [second, typed] = [paste('second'), ann.change((doc) => doc.text('body').insert(0, 'hello'))]
  expect([await outcome(second), await outcome(typed)]).toEqual(['LimitExceeded', 'anchored'])
  expect(await outcome(ann.change((doc) => doc.text('body').insert(0, kibibytes(1100))))).toBe('LimitExceeded')
  expect(refused.map(({ message }) => message.includes('document-bytes'))).toEqual([true, true])
  ann.change((doc) => doc.map('images').delete('first'))
  expect(await outcome(paste('third'))).toBe('anchored')
  expect(await world.until(() => ben.map('images').has('third'), 5_000)).toBe(true)
  expect([[...ben.map('images').keys()], ben.text('body').toString()]).toEqual([['third'], 'hello'])
})

test('a change that is sent in several updates is refused once', async () => {
  const fixture = new Fixture()
  const note = await fixture.open(fixture.process().documents)
  const refused = []
  note.on('refused', ({ retry }) => refused.push(retry))
  fixture.log.refusals.push(new NitroError('LimitExceeded', 'too large'))
  const pasted = note.change((doc) => doc.text('body').insert(0, kibibytes(600)))
  await fixture.time.until(note.change((doc) => doc.text('body').insert(0, 'hello')).anchored())
  expect([pasted.state, refused.length, fixture.log.value('n')]).toEqual(['refused', 1, { body: 'hello' }])
  await fixture.time.until(refused[0]().anchored())
  expect(note.text('body').length).toBe(5 + (600 << 10))
})

test('a handle ends when its document gets a format of a later release', async () => {
  const fixture = new Fixture()
  const note = await fixture.open(fixture.process().documents)
  await fixture.time.until(note.change((doc) => doc.counter('n').add(1)).anchored())
  const other = await fixture.open(fixture.process(null).documents)
  const stored = fixture.log.documents.get('n')
  const push = stored.updates.push.bind(stored.updates)
  stored.updates.push = (one) => (one.update.fill(99, 0, 1), push(one))
  other.change((doc) => doc.counter('n').add(1))
  await fixture.time.pass(1_000)
  expect(() => note.change((doc) => doc.counter('n').add(1))).toThrow(
    expect.objectContaining({ code: 'UnsupportedFormat' }),
  )
})

test('under a quota a long change is refused once, and beyond it content can still be deleted', async () => {
  const { world, client, open, refused, outcome } = await formed()
  const note = await open()
  const paste = (name) => note.change((doc) => doc.map('images').set(name, kibibytes(700)))
  expect(await outcome(paste('first'))).toBe('anchored')
  await world.answer(client.admin.configure({ quotaBytes: 1 << 20 }))
  const [second, typed] = [paste('second'), note.change((doc) => doc.text('body').insert(0, 'hello'))]
  expect([await outcome(second), await outcome(typed), refused.length]).toEqual(['NoSpace', 'anchored', 1])
  await world.answer(client.admin.configure({ quotaBytes: 1 << 19 }))
  expect(await outcome(note.change((doc) => doc.map('images').delete('first')))).toBe('anchored')
  await world.answer(client.store.forgetDoc('a'))
  expect(await outcome(note.change((doc) => doc.text('body').insert(0, 'oh, ')))).toBe('anchored')
})

test.each([false, true])(
  'after a restart, a long text is refused without its neighbours; history dropped: %s',
  async (isDropped) => {
    const fixture = new Fixture()
    const { log, time } = fixture
    const type = (note, text) => note.change((doc) => doc.text('body').insert(doc.text('body').length, text))
    const first = fixture.process().documents
    const note = await fixture.open(first)
    await time.until(type(note, 'old').anchored())
    log.network = 'down'
    type(note, ' before')
    note.change((doc) => doc.text('body').insert(0, kibibytes(1100)))
    type(note, ' after')
    await time.until(first.close())
    log.network = 'up'
    if (isDropped) {
      const other = await fixture.open(fixture.process(null).documents)
      await time.until(other.change((doc) => doc.counter('visits').add(1)).anchored())
      log.fold('n', (doc) => doc.settle(doc.version()))
    }
    const refused = []
    const again = await fixture.open(fixture.process().documents)
    again.on('refused', ({ error }) => refused.push(error.code))
    await time.pass(5_000)
    expect([log.value('n').body, refused.length, again.open]).toEqual(['old before after', 1, 0])
  },
)
