import { expect, test } from 'vitest'
import { cluster } from '../../simulator/cluster/cluster.ts'

test('a command that was forwarded on the second link of a leader already half lost is tried again', async () => {
  for (let seed = 0; seed < 6; seed++) {
    const three = cluster(3, { seed })
    three.startAll()
    expect(await three.until(() => three.converged(), 10_000)).toBe(true)
    const leader = three.leader() ?? ''
    const follower = three.names.find((name) => name !== leader) ?? ''
    // The two links of the dead leader end at very different moments.
    three.network.delay(leader, follower, 1, 300)
    await three.run(1_000)
    three.crash(leader)
    let answered = 0
    for (let i = 0; i < 100; i++) {
      await three.run(3)
      void three
        .node(follower)
        ?.store.put(`key ${i}`, 'value', { timeoutMs: 60_000 })
        .then(() => answered++)
    }
    expect(await three.until(() => answered === 100, 10_000)).toBe(true)
  }
})

test('a write that was forwarded after the control link was replaced is answered, although the leader notices later', async () => {
  const three = cluster(3, { seed: 1 })
  three.startAll()
  expect(await three.until(() => three.converged(), 10_000)).toBe(true)
  // n1 dials, so n2 has the new link first.
  const [leader, follower] = [three.node('n1'), three.node('n2')]
  await three.answer(leader.admin.transferLeadership('n1'))
  await three.answer(follower.store.put('key', 'before'))
  const { links, group } = leader.replica
  const adopt = links.adopt.bind(links)
  let successor
  links.adopt = (session) => (successor = session)
  // The leader notices the end of the old link only when it takes the new one.
  follower.replica.links.peers.get('n1').sessions.control.close = () => undefined
  links.peers.get('n2').sessions.control.close = () => undefined
  const { control } = links.peers.get('n2').dialers
  control.replace(() => successor === undefined)
  expect(await three.until(() => successor !== undefined, 1_000)).toBe(true)
  let isAnswered = false
  void follower.store.put('key', 'value').then(() => (isAnswered = true))
  expect(await three.until(() => group.proposals.pending > 0, 100)).toBe(true)
  adopt(successor, 'control')
  expect(await three.until(() => isAnswered, 1_000)).toBe(true)
})
