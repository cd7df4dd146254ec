/** The tables of a key space give memory back after deletes that leave some keys in every page. */
import { expect, test } from 'vitest'
import { text, utf8 } from '../../base/index.ts'
import { StateFlush, blockIdOf } from '../../execution/keys/flush.ts'
import { State } from '../../execution/keys/state.ts'

const names = Array.from({ length: 2000 }, (_, at) => `a-key-of-an-ordinary-length/${at}`)

function filledState({ isCompacted = true } = {}) {
  const disk = new Map<number | undefined, Uint8Array | undefined>()
  const state = new State((id, at = 0, length = Infinity) => disk.get(id)?.subarray(at, at + length), 0, 16)
  const rest = (): void => names.forEach(() => state.rest())
  const flush = (garbageBytes: number): void => {
    const sealed = new StateFlush(state, garbageBytes)
    for (const { key, value } of sealed.changes) disk.set(blockIdOf(key), value?.slice())
    rest()
    sealed.finish()
  }
  const compact = (): void => {
    flush(Infinity)
    state.history.compact(++state.revision)
  }
  for (const name of names) state.put(utf8(name), utf8(name), ++state.revision, 0)
  if (isCompacted) compact()
  rest()
  const remove = (some: readonly string[]): void => {
    for (const name of some) state.remove(state.index.get(name)!, ++state.revision, 0)
    compact()
  }
  const sizes = (): number[] =>
    [state.records['ints'], state.keys['segments'].map((one) => one?.bytes)].map((arrays) =>
      arrays.reduce((sum, one) => sum + (one?.byteLength ?? 0), 0),
    )
  return { state, rest, flush, remove, sizes }
}

test('a tenth of the keys takes less than a fifth of the memory, and survives the rewriting of its blocks', () => {
  const { state, rest, flush, remove, sizes } = filledState()
  const before = sizes()
  const kept = names.filter((_, at) => at % 10 === 0)
  remove(names.filter((_, at) => at % 10 !== 0))
  const lastBlock = state.blocks.next
  for (let round = 0; round < 200 && state.blocks.oldest < lastBlock; round++) flush(4096)
  rest()
  expect(state.blocks.oldest).toBeGreaterThan(lastBlock / 2)
  for (const [at, bytes] of sizes().entries()) expect(bytes).toBeLessThan(before[at] / 5)
  expect(kept.map((name) => text(state.valueOf(state.current(name)!)))).toEqual(kept)
})

test('no key outlives its records, and new keys take the numbers of old ones', () => {
  const { state, rest, remove } = filledState()
  state.emit(utf8('event'), utf8(''), ++state.revision, 0)
  remove(names)
  expect(state.indexBytes).toBeGreaterThan(names.join('').length)
  rest()
  expect(state.indexBytes).toBe(0)
  for (const name of names) state.put(utf8(`new/${name}`), utf8(''), ++state.revision, 0)
  expect(state.keys.highest).toBe(names.length + 1)
})

test('a compaction takes no memory, even if deleted keys are left in every page until its end', () => {
  const { state, remove, sizes } = filledState({ isCompacted: false })
  remove(names.filter((_, at) => at % 10 === 0))
  const [before] = sizes()
  while (state.history.freedRevision < state.revision) {
    state.rest()
    expect(sizes()[0]).toBeLessThanOrEqual(before)
  }
  expect(sizes()[0]).toBeLessThan(before)
})
