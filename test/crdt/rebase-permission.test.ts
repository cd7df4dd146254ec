import { expect, test } from 'vitest'
import { Doc } from '../../crdt/index.ts'
import { Rebaser, pad } from '../../crdt/internal.ts'

const options = { random: () => 7, nowMs: 0 }

test.each([true, false])('a change keeps under its new writer whether peers may rebase it: %s', (isAllowed) => {
  const old = new Doc({ replica: 1 })
  old.text('t').insert(0, 'abc')
  if (isAllowed) pad(old.core, 1)
  old.commit()
  const rebased = new Doc({ replica: 2 })
  const [written] = new Rebaser(old, rebased, options).repeat({ replica: 1, from: 0, upTo: old.events }, false)
  expect(rebased.value()).toEqual({ t: 'abc' })
  expect(new Rebaser(rebased, new Doc({ replica: 3 }), options).mayTakeOver(written)).toBe(isAllowed)
})
