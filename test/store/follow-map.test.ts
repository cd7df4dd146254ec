import { expect, test } from 'vitest'
import { followMap } from '../../src/store/index.ts'

const [a, b] = ['a', 'b'].map((key) => ({ keyText: () => key }))

test('states replace the map, writes change it in order, and emitted events are left out', async () => {
  const events = [
    { ...b, type: 'put', entry: b },
    { ...a, type: 'delete' },
    { ...a, type: 'emit', entry: a },
  ]
  const seen = []
  const store = {
    *follow(range, options) {
      seen.push({ ...range, ...options })
      yield { type: 'state', revision: 1, entries: [a] }
      yield { type: 'events', revision: 2, events }
      yield { type: 'reset', compactRevision: 8 }
      yield { type: 'state', revision: 9, entries: [] }
    },
  }

  const options = { consistency: 'committed', onReset: () => seen.push('reset') }
  for await (const update of followMap(store, { prefix: '' }, options)) seen.push(update)

  expect(seen).toEqual([
    { prefix: '', consistency: 'committed' },
    { revision: 1, isAll: true, changes: [['a', a]] },
    {
      revision: 2,
      isAll: false,
      changes: [
        ['b', b],
        ['a', undefined],
      ],
    },
    'reset',
    { revision: 9, isAll: true, changes: [] },
  ])
})
