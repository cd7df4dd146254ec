import { expect, test } from 'vitest'
import { cluster } from '../../simulator/cluster/cluster.ts'

test('a change that was shared in an outage does not wait for a leader whose clock is an hour behind', async () => {
  const three = cluster(3, { seed: 1 })
  three.startAll()
  await three.until(() => three.converged() && three.watched.inForce.whole, 10_000)
  const open = async (name: string) => {
    three.partition(name, ['n2', 'n3'])
    const { store } = await three.answer(three.client(name, [], false).connect())
    return three.answer(store.doc('note'))
  }
  const [ada, bob] = [await open('ada'), await open('bob')]
  await three.answer(ada.change((doc) => doc.map('fields').set('title', 'old')).anchored())
  await three.run(1_000)
  three.partition('n1', ['n2', 'n3'])
  for (const name of ['n2', 'n3']) three.pause(name)
  const receipt = ada.change((doc) => doc.map('fields').set('title', 'new'))
  await three.run(2_000)
  expect([bob.map('fields').get('title'), receipt.state]).toEqual(['new', 'local'])

  // The others elect a leader without n1, which may have stamped an entry by the right clock.
  for (const name of three.names) three.member(name).process.setWallClock(-3_600_000)
  three.crash('n1')
  for (const name of ['n2', 'n3']) three.resume(name)
  await three.run(3_000)
  three.healAll()
  expect(await three.until(() => receipt.state === 'anchored', 60_000)).toBe(true)
  await three.run(2_000)
  expect([ada, bob].map((note) => note.map('fields').get('title'))).toEqual(['new', 'new'])
})
