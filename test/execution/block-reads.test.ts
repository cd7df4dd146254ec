/** When a key space reads whole blocks, and when single records. */
import { expect, test } from 'vitest'
import { BlockStore } from '../../execution/keys/block-store.ts'
import { Records } from '../../execution/keys/records.ts'

/** Makes 20,000 reads in a store of 200 blocks whose cache holds 20. Returns how many blocks and single records were read. */
function readsFor(blockOf: (read: number) => number): number[] {
  const block = new Uint8Array(1000)
  let whole = 0
  let single = 0
  const readBlock = (): Uint8Array => {
    whole++
    return block
  }
  const store = new BlockStore(new Records(), readBlock, 20 * block.length)
  for (let at = 0; at < 200; at++) store.loaded(block)
  for (let read = 0; read < 20_000; read++) if (store.readIfWorth(1 + blockOf(read)) === undefined) single++
  return [whole, single]
}

test('reads that are spread over a large store read no whole blocks', () => {
  expect(readsFor((read) => read % 200)).toEqual([0, 20_000])
})

test('a scan in the order of writing reads each block once', () => {
  expect(readsFor((read) => Math.floor(read / 100))).toEqual([200, 8 * 200])
})

test('blocks that fit into the cache together end up there', () => {
  expect(readsFor((read) => read % 20)).toEqual([20, 8 * 20])
})
