import { expect, test } from 'vitest'
import { literalOf, scalarOf } from '../../src/platform/dashboard/data/literals.ts'
import { readQueue, readQueueNames } from '../../src/platform/dashboard/queues/listing.ts'
import { openShop } from './fixture.ts'

const only = (name: string) => [`\0nshop/streams/${name}`, `\0nshop/streams/${name}\0`]

test('a queue with only a worker exists, also for a user who may read no other, and a misspelt one does not', async () => {
  const { app, root, readerOf } = await openShop()
  await app
    .queue('mails')
    .work(() => undefined)
    .ready()
  for (const viewer of [root, readerOf(only('mails'), only('mail'))]) {
    expect(await readQueueNames(viewer, '')).toEqual(['mails'])
    expect(await readQueue(viewer, 'mails')).toMatchObject({ waiting: 0 })
    expect(await readQueue(viewer, 'mail')).toBeUndefined()
  }
})

test('the data of a job is written with its empty values, and with every digit and sign of its numbers', () => {
  expect(literalOf([false, [], 2n ** 53n + 1n, 2 ** 60, -0, 1e21, 0.1])).toBe(
    '[false, [], 9007199254740993n, 1152921504606846976, -0, 1e+21, 0.1]',
  )
  expect(['1152921504606846976', '1152921504606847000', '-0'].map(scalarOf)).toEqual([2 ** 60, 2 ** 60, -0])
})
