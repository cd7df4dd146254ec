import { expect, test } from 'vitest'
import { LazyDocuments, loadDocuments } from '../../src/store/index.ts'
import { VirtualTime, seededRandom } from '../net/schedulers.ts'
import { FakeLog } from './fake-log.ts'

test('code of documents that could not be loaded is asked for again, and is kept once it is there', async () => {
  const time = new VirtualTime()
  const failure = new TypeError('Failed to fetch dynamically imported module')
  let loads = 0
  const ports = { clock: time, scheduler: time, random: seededRandom(1) }
  const documents = new LazyDocuments(new FakeLog(time), ports, () =>
    ++loads < 3 ? Promise.reject(failure) : loadDocuments(),
  )
  await expect(documents.doc('a')).rejects.toBe(failure)
  await expect(documents.doc('a')).rejects.toBe(failure)
  const opened = await time.until(Promise.all([documents.doc('a'), documents.doc('b')]))
  expect([opened.map(({ key }) => key), loads]).toEqual([['a', 'b'], 3])
  await time.until(documents.close())
})
