/** Updates by code whose schema does not know all stored fields, as in a rolling deploy. */
import { deepStrictEqual } from 'node:assert'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { z } from 'zod'
import { World } from '../../node/world.ts'

const Item = z.object({ id: z.number(), count: z.number().default(1) })
const User = z.object({
  visits: z.number().default(0),
  home: z.object({ city: z.string() }).optional(),
  work: z.object({ city: z.string() }).optional(),
  items: z.array(Item).optional(),
  rooms: z.record(z.string(), Item).optional(),
})
const [one, two] = [
  { id: 1, count: 1, gift: true },
  { id: 2, count: 1, gift: false },
]
const visit = (user) => ({ ...user, visits: 1 })
let world, node

beforeEach(async () => {
  world = new World()
  node = (await world.form('a'))[0]
})
afterEach(async () => {
  await node.close()
  world.stop()
})

async function updated(stored, change, options = {}) {
  await node.store.put('users/ada', JSON.stringify(stored))
  await node.store.collection('users/', { schema: User, ...options }).update('ada', change)
  return (await node.store.get('users/ada')).json()
}
const kept = (stored, change, schema = User) => updated(stored, change, { schema })

test.each([
  ['banned', { banned: true }],
  ['home.floor', { home: { city: 'Oslo', floor: 2 } }],
  ['items[0].gift', { items: [one, two] }],
  ['rooms.a.gift', { rooms: { a: one } }],
])('the field %s is kept, unless the option is false', async (_path, stored) => {
  expect(await updated(stored, visit)).toEqual(visit(stored))
  expect(await updated(stored, visit, { keepUnknownFields: true })).toEqual(visit(stored))
  expect(await updated(stored, visit, { keepUnknownFields: false })).toEqual(User.parse(visit(stored)))
})

test('a field that the update removes or renames by itself is not kept', async () => {
  const stored = { home: { city: 'Oslo', floor: 2 }, items: [one] }
  expect(await kept(stored, () => ({ items: [] }))).toEqual({ visits: 0, items: [] })
  const schema = z.object({ euros: z.number() }).transform(({ euros }) => ({ cents: euros * 100 }))
  expect(await updated({ euros: 1 }, () => ({ euros: 2 }), { schema })).toEqual({ euros: 2 })
})

test.each([
  ['reversed', (items) => items.reverse(), [two, one]],
  ['filtered', (items) => items.slice(1), [two]],
  [
    'copied',
    (items) => items.map((item) => ({ ...item, count: 5 })),
    [one, two].map((item) => ({ ...item, count: 5 })),
  ],
  ['preceded by a new one', (items) => [{ id: 3 }, ...items], [{ id: 3, count: 1 }, one, two]],
])('items that are %s keep their own fields', async (_, change, items) => {
  expect(await kept({ items: [one, two] }, (user) => ({ items: change(user.items) }))).toEqual({ visits: 0, items })
})

test('items keep their own fields if the schema sorts or normalizes them', async () => {
  const sorted = z.array(Item).transform((items) => [...items].sort((a, b) => a.id - b.id))
  expect(await kept([one, two], (items) => items.reverse(), sorted)).toEqual([one, two])
  const rounded = z.array(Item.extend({ count: z.number().transform(Math.round) }))
  const more = (items) => items.map((item) => ({ ...item, count: 2.2 }))
  expect(await kept([one], more, rounded)).toEqual([{ ...one, count: 2 }])
})

test('an object keeps its fields when it moves or is built anew, and the update cannot set them', async () => {
  const [home, work] = [{ city: 'Oslo', floor: 2 }, { city: 'Bergen' }]
  const swap = (user) => ({ home: user.work, work: user.home, banned: false, typo: 1 })
  for (const schema of [User, User.readonly()])
    expect(await kept({ home, work, banned: true }, swap, schema)).toEqual({
      visits: 0,
      home: work,
      work: home,
      banned: true,
    })
})

test.each([{ banned: true }, { home: { city: 'Oslo', floor: 2 } }, { rooms: { a: one } }, { items: [one] }])(
  'beside %j, the other parts of a value can be compared, and written to another collection',
  async (more) => {
    const Prices = z.record(z.string(), z.number())
    const schema = User.extend({ tags: z.array(z.string()), prices: Prices })
    const stored = { tags: ['new'], prices: { tea: 3 }, ...more }
    const change = async (user) => {
      deepStrictEqual([user.tags, user.prices], [stored.tags, stored.prices])
      await node.store.collection('prices/', { schema: Prices }).put('ada', user.prices)
      return visit(user)
    }
    expect(await kept(stored, change, schema)).toEqual(visit(stored))
  },
)

test('an update is refused if a kept field would undo it', async () => {
  const schema = z.preprocess(({ old, name }) => ({ name: old ?? name }), z.object({ name: z.string() }))
  await expect(kept({ old: 'Ada' }, () => ({ name: 'Bob' }), schema)).rejects.toThrow('use put')
})
