import { expect, test } from 'vitest'
import { Ballots } from '../../../consensus/simplex/ballots.ts'
import { Chain } from '../../../consensus/simplex/chain.ts'
import { Retransmitter } from '../../../consensus/simplex/retransmitter.ts'
import type { Certificate, Message } from '../../../consensus/simplex/types.ts'

const base = { epoch: 0, view: 4, hash: 'h', nextIndex: 2, logTime: 0, wallTime: 0, certificate: undefined }

test('a member that waits tells how it came into its view, whatever others have sent for views to come', () => {
  const ballots = new Ballots(base, [1, 2, 3, 4], { verify: () => true, suspect: () => undefined })
  const nullified: Certificate = { kind: 'nullify', epoch: 0, view: 5, hash: '', votes: [] }
  ballots.of(5).certify(nullified)
  for (const view of [6, 7, 8]) ballots.of(view)
  const told: Message[] = []
  const retransmitter = new Retransmitter([2, 3, 4], 50, new Chain(base, undefined, () => undefined), (_to, message) =>
    told.push(message),
  )
  retransmitter.rebroadcastRecent(6, ballots)
  expect(told).toEqual([{ type: 'certificate', certificate: nullified }])
})
