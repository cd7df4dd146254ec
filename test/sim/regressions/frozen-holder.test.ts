import { expect, test } from 'vitest'
import { fromHex } from '../../../base/index.ts'
import { cluster } from '../../simulator/cluster/cluster.ts'

// A frozen member counts as connected for four election timeouts.
test.each([
  [10_000, (name: string) => `the key of draws, and wait for ${name}`],
  [500, (name: string) => `${name} can't be reached`],
])(
  'a removal that waits for a holder of the key of draws that stands still names it, and is made once it goes on (election timeout %i ms)',
  async (electionTimeoutMs, reason) => {
    const three = cluster(3, { seed: 1, electionTimeoutMs })
    three.startAll()
    await three.until(() => three.converged(), 20 * electionTimeoutMs)
    const { admin, draws } = three.node(three.leader()!)!
    const [frozen = '', unable = ''] = three.names.filter((name) => name !== three.leader())
    three.habits.set(unable, ['no package'])
    const key = await three.answer(draws.key())
    three.habits.delete(unable)
    three.pause(frozen)
    await expect(three.answer(admin.removeMember(frozen))).rejects.toThrow(reason(frozen))
    three.resume(frozen)
    await three.answer(admin.removeMember(frozen))
    expect((await three.answer(draws.draw('lottery/7'))).proof.subarray(48)).toEqual(fromHex(key))
  },
)
