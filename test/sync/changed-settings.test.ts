/** Groups, barriers and semaphores whose users disagree about their settings, as during a deploy. */
import { afterEach, beforeEach, expect, test } from 'vitest'
import { World } from '../node/world.ts'
import { captureWarnings } from '../support/warnings.ts'

let world
let node
let begun
beforeEach(async () => {
  world = new World()
  node = (await world.form('a'))[0]
  begun = []
})
afterEach(async () => {
  await node.close()
  world.stop()
})

const list = (count) => Array.from({ length: count }, (_, at) => `p${at}`).toSorted()
const join = (items) => node.sync.assign({ group: 'g', items }, ({ item }) => begun.push(item))
const ownedBy = (members) => members.flatMap(({ owned }) => owned).toSorted()

test.each([
  [3, 6],
  [12, 16],
  [16, 5],
  [0, 4],
])('every item has one owner at each step of a deploy from %i items to %i', async (from, to) => {
  const members = [0, 1, 2].map(() => join(list(from)))
  await world.pass(500)
  for (const at of [0, 1, 2]) {
    await members[at].leave()
    members[at] = join(list(to))
    await world.pass(1_500)
    expect(ownedBy(members)).toEqual(list(at === 2 ? to : Math.max(from, to)))
  }
  const loads = members.map(({ owned }) => owned.length)
  expect(Math.max(...loads) - Math.min(...loads)).toBeLessThanOrEqual(1)
})

test('work is not interrupted by a member that comes and goes with other items', async () => {
  const member = join(list(8))
  await world.pass(500)
  const other = join([])
  await world.pass(1_500)
  await other.leave()
  await world.pass(1_500)
  expect(begun.toSorted()).toEqual(list(8))
  expect(member.owned).toEqual(list(8))
})

test('other permits are refused with advice that works', async () => {
  const permit = await node.sync.semaphore('pool', { permits: 2 })
  await expect(node.sync.semaphore('pool', { permits: 3 })).rejects.toMatchObject({
    code: 'CapacityMismatch',
    details: { capacity: 2 },
    message: expect.stringMatching(/pool.*3.*2.*new name, or wait until nobody holds/),
  })
  await permit.unlock()
  expect((await node.sync.semaphore('pool', { permits: 3 })).state).toBe('held')
})

test('a double barrier refuses a participant with another count', async () => {
  const first = node.sync.enter('counted', { count: 3 })
  await expect(node.sync.enter('counted', { count: 2 })).rejects.toMatchObject({ code: 'CapacityMismatch' })
  await Promise.all([first, ...[1, 2].map(() => node.sync.enter('counted', { count: 3 }))])
})

test.each([
  ['CapacityMismatch', { count: 3 }],
  ['CapacityMismatch', { count: 1 }],
  ['InvalidArgument', { count: 2, waitMs: 2 ** 31 }],
])('a participant that is refused with %s for %j opens the double barrier for nobody', async (code, options) => {
  const first = node.sync.enter('counted', { count: 2, waitMs: 1_000 }).catch((error) => error.code)
  await expect(node.sync.enter('counted', options)).rejects.toMatchObject({ code })
  expect(await first).toBe('Timeout')
})

test('a refused participant that is still inside neither counts nor keeps others out', async () => {
  const outcomes = [3, 2, 3].map((count) =>
    node.sync.enter('counted', { count, waitMs: 1_000 }).catch(({ code }) => code),
  )
  expect(await Promise.all(outcomes)).toEqual(['Timeout', 'CapacityMismatch', 'Timeout'])
})

test('a double barrier warns if a client meets its last round again, which leave() prevents', async () => {
  const warnings = captureWarnings()
  const enter = () => node.sync.enter('rounds', { count: 2, waitMs: 5_000 })
  for (let round = 0; round < 2; round++) await Promise.all([enter(), enter()].map(async (one) => (await one).leave()))
  const [fast] = await Promise.all([enter(), enter()])
  expect(warnings()).toEqual([])
  await fast[Symbol.asyncDispose]()
  await enter()
  expect(warnings()).toEqual([expect.stringContaining('leave()')])
})
