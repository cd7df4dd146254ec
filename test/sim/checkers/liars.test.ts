import { expect, test } from 'vitest'
import { ByteWriter } from '../../../base/index.ts'
import type { Entry } from '../../../consensus/index.ts'
import { encodeBlock } from '../../../consensus/simplex/index.ts'
import type { Vote } from '../../../consensus/simplex/index.ts'
import { BatchesOnce } from '../../../src/testing/checkers/batches-once.ts'
import { SignedOnce } from '../../../src/testing/checkers/signed-once.ts'

const idOf = (name: string): string => name.padEnd(32, '.')

function block(index: number, ...batches: string[]): Entry {
  const place = {
    epoch: 0,
    change: undefined,
    view: index,
    parentView: index - 1,
    parentHash: idOf('parent'),
    index,
    logTime: 0,
    wallTime: 0,
  }
  const writer = new ByteWriter()
  writer.blob(encodeBlock({ ...place, batches: batches.map(idOf) }))
  return { index, term: index, type: 'block', data: writer.take() }
}

test('a batch that two blocks name is found, and one that several members apply is none', () => {
  const found: string[] = []
  const checker = new BatchesOnce((what) => found.push(what))
  for (const node of ['n1', 'n2']) checker.applied(node, block(2, 'a', 'b'))
  checker.applied('n1', block(5, 'c'))
  expect(found).toEqual([])
  checker.applied('n1', block(7, 'b'))
  expect(found).toEqual(['n1 has a batch of block 2 again in block 7'])
})

test('a second block of a view is found, and so is a vote against a view whose block was made final', () => {
  const found: string[] = []
  const checker = new SignedOnce((what) => found.push(what))
  const vote = (kind: Vote['kind'], view: number, hash = ''): Vote => ({
    kind,
    epoch: 0,
    view,
    hash,
    clock: 0,
    wall: 0,
    signer: 1,
    signature: new Uint8Array(64),
  })
  for (let times = 0; times < 2; times++) checker.voted('n1', vote('notarize', 3, 'a'))
  checker.voted('n2', vote('notarize', 3, 'b'))
  checker.voted('n1', vote('finalize', 3, 'a'))
  checker.voted('n1', vote('notarize', 4, 'c'))
  checker.voted('n1', vote('nullify', 4))
  expect(found).toEqual([])
  checker.voted('n1', vote('notarize', 3, 'b'))
  checker.voted('n1', vote('nullify', 3))
  expect(found).toHaveLength(2)
})
