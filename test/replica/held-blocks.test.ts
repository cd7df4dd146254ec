import { expect, test } from 'vitest'
import type { Message } from '../../consensus/simplex/index.ts'
import { HeldBlocks } from '../../src/replica/simplex/held-blocks.ts'
import type { Decided, OfBlock } from '../../src/replica/simplex/held-blocks.ts'

const batch = (view: number): OfBlock => ({ type: 'batch', bytes: Uint8Array.of(view) })
const proposal = (view: number) =>
  ({ type: 'proposal', proposal: { block: { view }, vote: { hash: `${view}` } } }) as OfBlock

/** Blocks up to one view are final, and those up to another have a certificate. */
const decided = (final: number, certified: number) =>
  ({
    chain: { certificate: { hash: `${final}` } },
    ballots: { known: (view: number) => ({ certified: view <= certified ? { view } : undefined }) },
  }) as unknown as Decided

function named(message: Message): string {
  if (message.type === 'chain') return `chain ${message.blocks.map(({ view }) => view).join()}`
  if (message.type === 'proposal') return `proposal ${message.proposal.block.view}`
  return message.type === 'certificate' ? `certificate ${message.certificate.view}` : message.type
}

function heldFor(views: readonly number[]): HeldBlocks {
  const held = new HeldBlocks()
  for (const view of views) for (const message of [batch(view), proposal(view)]) held.hold(4, message, view + 20)
  return held
}

test.each([
  [3, 3, ['chain 1,2,3']],
  [2, 2, ['chain 1,2', 'proposal 3']],
  [2, 3, ['chain 1,2', 'proposal 3', 'certificate 3']],
  [0, 2, ['proposal 1', 'proposal 2', 'proposal 3']],
])('with view %i final and view %i certified, the batches are followed by %j', (final, certified, expected) => {
  const held = heldFor([1, 2, 3])
  expect(held.take(4, decided(final, certified)).map(named)).toEqual(['batch', 'batch', 'batch', ...expected])
  expect([held.has(4), held.dueAtMs]).toEqual([false, Infinity])
})

test('they are due when no proposal has followed for a while, however many batches come', () => {
  const held = heldFor([1, 2])
  held.hold(4, batch(3), 40)
  expect([held.dueAtMs, held.due(21, () => false), held.due(22, () => false)]).toEqual([22, [], [4]])
})

test('a batch that no proposal names is due as soon as its member needs it', () => {
  const held = heldFor([1])
  expect(held.due(0, () => true)).toEqual([])
  held.hold(4, batch(2), 22)
  expect(held.due(0, () => true)).toEqual([4])
})
