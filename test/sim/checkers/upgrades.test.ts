import { expect, test } from 'vitest'
import type { Machine } from '../../../execution/index.ts'
import { encodeConfiguration } from '../../../src/replica/index.ts'
import type { Member } from '../../../src/replica/index.ts'
import { StableMemberKeys } from '../../simulator/checkers/trust/stable-member-keys.ts'
import { FlagActivation } from '../../simulator/checkers/replica/flag-activation.ts'
import { entry, uncounted } from './fixtures.ts'

const member = (id: number, key?: number): Member => ({
  id,
  name: `n${id}`,
  address: `n${id}:1`,
  target: 'voter',
  incarnation: new Uint8Array(16).fill(id),
  ...(key === undefined ? {} : { keys: new Uint8Array(64).fill(key) }),
})

function machine(
  appliedIndex: number,
  members: readonly Member[],
  offered: number[] = [],
  active: number[] = [],
): Machine {
  const confState = {
    voters: members.map(({ id }) => id),
    learners: [],
    votersOutgoing: [],
    learnersNext: [],
    autoLeave: false,
  }
  const configuration = encodeConfiguration({
    clusterId: new Uint8Array(32),
    members,
    nextId: 10,
    removed: [],
    confState,
  })
  const activation = { offer: { programs: [], flags: offered }, active: { programs: [], flags: active } }
  return { appliedIndex, configuration, activation } as unknown as Machine
}

test('a flag that comes into force while a member runs a release without it is found; one that is down does not count', () => {
  const run = (offerOfSecond: number[], isDown = false): string[] => {
    const found: string[] = []
    const checker = new FlagActivation((what) => found.push(what))
    const both = [member(1), member(2)]
    checker.loaded('n1', machine(1, both, [1, 2]))
    checker.loaded('n2', machine(1, both, offerOfSecond))
    checker.applied('n1', entry(2, 1), machine(2, both, [1, 2], [1]))
    if (isDown) checker.down('n2')
    checker.applied('n1', entry(3, 1), machine(3, both, [1, 2], [1, 2]))
    return found
  }
  expect(run([1, 2])).toEqual([])
  expect(run([1], true)).toEqual([])
  expect(run([1])).toEqual(['n1 has switched flag 2 on, which n2 cannot read'])
})

test('other keys of a member are found, unless it is alone or its successor has them', () => {
  const run = (...tables: Member[][]): string[] => {
    const found: string[] = []
    const checker = new StableMemberKeys((what) => found.push(what), uncounted)
    for (const [at, members] of tables.entries()) checker.applied('n1', entry(at + 1, 1), machine(at + 1, members))
    return found
  }
  expect(run([member(1), member(2)], [member(1, 5), member(2, 6)], [member(1, 5), member(3, 7)])).toEqual([])
  expect(run([member(1, 5)], [member(1, 6)], [member(1, 6), member(2)])).toEqual([])
  expect(run([member(1, 5), member(2)], [member(1, 6), member(2)])).toEqual([
    'member 1, n1, has other keys from entry 2 on',
  ])
})
