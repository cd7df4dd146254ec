/** What the option `history: 'recent'` drops from an open document. */
import { expect, test } from 'vitest'
import { eventsOf, forgetAll, image, setUp } from './recent-fixture.ts'

test('only a document that asks for it drops what the cluster has discarded, and no listener notices', async () => {
  const { log, open, commit } = setUp()
  const [recent, usual] = [await open('recent'), await open()]
  const body = recent.text('body')
  await commit(recent, (doc) => doc.text('body').insert(0, 'x'.repeat(1000)))
  log.fold('n', forgetAll)
  const origins = []
  recent.on('change', ({ origin }) => origins.push(origin))
  await commit(usual, (doc) => doc.map('m').set('image', image))
  expect([eventsOf(recent), eventsOf(usual), origins]).toEqual([1, 1001, ['remote']])
  await commit(recent, (doc) => doc.text('body').delete(2, 998))
  expect([body.toString(), usual.text('body').toString()]).toEqual(['xx', 'xx'])
})
