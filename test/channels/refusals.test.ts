/** A client that the nodes refuse for good learns the reason at once, from `publish`, `subscribe` and `ended`. */
import { expect, onTestFinished, test, vi } from 'vitest'
import { NitroError } from '../../base/index.ts'
import { Connector } from '../../src/client/connector.ts'
import { clientAt, listen, started, subscriptionOf, withUser } from './world.ts'

async function expectRefusal(world, client, seen, code: string): Promise<void> {
  expect(await world.answer(subscriptionOf(seen).ended, 3_000)).toMatchObject({ code })
  await expect(world.answer(client.channels.publish('a', ''), 5)).rejects.toMatchObject({ code, executed: 'no' })
  await expect(world.answer(client.channels.subscribe('a', String), 5)).rejects.toMatchObject({ code })
}

test.each(['CertificateRevoked', 'WrongCluster', 'UnsupportedVersion'] as const)(
  'after %s, and its channels work again if that ends',
  async (code) => {
    const world = await started()
    const client = await clientAt(world, 'n1')
    const [seen, atMember] = [await listen(world, client, 'a'), await listen(world, world.node('n1'), 'a')]
    const refusing = vi.spyOn(Connector.prototype, 'verify').mockReturnValue(new NitroError(code, 'refused'))
    onTestFinished(() => refusing.mockRestore())
    client.connector.current.close()
    await expectRefusal(world, client, seen, code)
    refusing.mockRestore()
    await world.run(3_000)
    await world.answer(client.channels.publish('a', 'again'))
    await world.run(50)
    expect(atMember).toEqual(['gap', 'again'])
  },
)

test('after its password was changed while it was away', async () => {
  const world = await started(1)
  const client = await clientAt(world, 'n1', 'client', await withUser(world))
  const seen = await listen(world, client, 'a')
  world.partition('client', 'n1')
  await world.answer(world.node('n1').auth.userChangePassword('ada', 'other'))
  world.heal()
  await expectRefusal(world, client, seen, 'AuthFailed')
})

test('but not while the nodes are merely unreachable', async () => {
  const world = await started(1)
  const seen = await listen(world, await clientAt(world, 'n1'))
  world.kill('n1')
  await expect(world.answer(subscriptionOf(seen).ended, 30_000)).rejects.toThrow('no answer')
})

test('and so does the process of a node that has stopped by itself', async () => {
  const world = await started()
  const node = world.node('n3')
  const seen = await listen(world, node, 'a')
  world.release('n3')
  await world.answer(world.node('n1').admin.removeMember('n3'))
  await world.answer(node.stopped)
  await expectRefusal(world, node, seen, 'Closed')
  expect((await subscriptionOf(seen).ended).cause).toMatchObject({ code: 'Removed' })
})
