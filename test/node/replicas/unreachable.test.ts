/** A replica that can call the cluster, while a firewall drops what comes to its own port. */
import { expect, test } from 'vitest'
import { Replicas } from './world.ts'

test('a replica that was admitted but never reached names its address, until the port opens', async () => {
  const world = new Replicas()
  await world.run('a', 'b', 'c')
  const transport = world.network.transport('d')
  let isOpen = false
  const behindFirewall = (inner: typeof transport): typeof transport => ({
    dial: (address, options) => inner.dial(address, options),
    listen: (address, accept) => inner.listen(address, (link, ...rest) => (isOpen ? accept(link, ...rest) : undefined)),
    encrypted: (by) => behindFirewall(inner.encrypted?.(by) ?? inner),
  })
  const node = await world.start('d', { ports: { transport: behindFirewall(transport) } })
  await expect(node.ready({ timeoutMs: 20_000 })).rejects.toThrow(
    /this replica was admitted, but the leader [abc]-\w+ at \w:1 has not reached it at d:1/,
  )
  expect(world.lines.filter((line) => line.includes('has not reached it'))).toHaveLength(1)
  isOpen = true
  await world.ready('d')
})

test('an ordinary join and restart report nothing of the kind', async () => {
  const world = new Replicas()
  await world.run('a', 'b', 'c')
  await world.run('d')
  await world.kill('d')
  await world.pass(30_000)
  await world.run('d')
  expect(world.lines.join()).not.toContain('has not reached it')
})
