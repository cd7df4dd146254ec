import { expect, test } from 'vitest'
import { cluster } from '../../simulator/cluster/cluster.ts'

test('a wish to replace a member never takes out its successor, however late it arrives', async () => {
  const world = cluster(5, { seed: 1 })
  world.startAll()
  expect(await world.until(() => world.converged(), 10_000)).toBe(true)
  const leader = world.leader() ?? ''
  const [asked = '', lost = '', ...rest] = world.names.filter((name) => name !== leader)
  world.crash(lost)
  world.partition(asked, [leader, ...rest], 'blackhole')
  await world.run(3_000)
  // The request waits for a leader to be forwarded to, and its caller has given up.
  const late = world.node(asked)?.admin.replaceMember(lost)
  const failed = late?.catch((error: Error) => error)
  const { admin } = world.node(leader) ?? {}
  await world.answer(admin?.replaceMember(lost) ?? Promise.reject(new Error('no node')))
  world.member(lost).replace([leader, ...rest].map((name) => `${name}:7400`))
  const members = async (): Promise<string | undefined> => {
    const all = await world.answer(admin?.members() ?? Promise.resolve([]))
    return all.find(({ name }) => name === lost)?.incarnation
  }
  await world.run(3_000)
  const successor = await members()
  expect(successor).not.toBe('')
  world.heal()
  await world.run(10_000)
  expect(await members()).toBe(successor)
  expect(await failed).toMatchObject({ code: 'ProposalDropped' })
  expect(world.violations.found).toEqual([])
})
