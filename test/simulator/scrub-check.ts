/**
 * Checks "damage is repaired" at the end of a run whose members scrub: a byte of a value that nobody reads is changed on
 * one member's disk. While a client writes, the wrong byte must leave that disk, and the members must converge.
 */
import { latin1, utf8 } from '../../base/index.ts'
import type { Cluster } from './cluster/cluster.ts'
import { describeNodes } from './describe-nodes.ts'

const intact = 'nobody reads this value'
const rotten = 'nobody reads this valve'
/** Leaves time for a first attempt to fail. */
const repairMs = 90_000
const settleMs = 10_000
const writeEveryMs = 100
/** After this long the client rests, because a run pays for each request. */
const writeMs = 15_000

export async function checkScrubbing(world: Cluster): Promise<void> {
  const name = world.random.split('scrubbing').pick(world.names)
  const { disk } = world.member(name)
  const { store } = await world.answer(world.client('scrub').connect())
  const filesWith = (text: string): readonly string[] =>
    [...disk.image()]
      .filter(([path, bytes]) => path.includes('/values-') && latin1(bytes).includes(text))
      .map(([path]) => path)
  await world.answer(store.put('unread', intact.padEnd(5_000, '.')))
  await world.run(2_000)
  for (const path of filesWith(intact)) disk.overwrite(path, utf8(intact), utf8(rotten))
  world.checkers.damaged(name)
  world.note(name, 'a value that nobody reads is damaged')
  for (let waitedMs = 0; filesWith(rotten).length > 0; waitedMs += 1_000) {
    if (waitedMs > repairMs) {
      return world.violations.add('damage is repaired', `${name} keeps a damaged value: ${describeNodes(world)}`)
    }
    for (let ms = 0; ms < 1_000; ms += writeEveryMs) {
      if (waitedMs < writeMs) store.put('written', String(ms)).catch(() => undefined)
      await world.run(writeEveryMs)
    }
  }
  if (await world.until(() => world.converged(), settleMs)) return
  world.violations.add('damage is repaired', `the nodes do not converge after the repair: ${describeNodes(world)}`)
}
