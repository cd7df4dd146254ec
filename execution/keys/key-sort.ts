/**
 * Sorts many keys in byte order. It skips the prefix that all keys of a run share, sorts the run by the next four bytes,
 * and goes on with each run of keys that agree in these too. These words are copied beside the keys' numbers, so that a
 * radix sort can order them without reading a key.
 */
import { firstWord } from './key-order.ts'
import type { KeyId, KeyTable } from './key-table.ts'

/** The keys from `from` up to `to` agree in their first `depth` bytes, if shorter ones are padded with zeros. */
type Run = readonly [from: number, to: number, depth: number]

interface Columns {
  readonly list: Int32Array
  readonly words: Uint32Array
}

/** Bounds the comparisons that are wasted when only the last key of a run differs early. */
const skippedBytesMax = 256

/** Sorts distinct keys in place. Runs of up to `shortRunKeys` are sorted by insertion. */
export function sortKeys(keys: KeyTable, list: Int32Array, shortRunKeys = 64): void {
  const words = new Uint32Array(list.length)
  const columns = { list, words }
  const spare = { list: new Int32Array(list.length), words: new Uint32Array(list.length) }
  const runs: Run[] = list.length > 1 ? [[0, list.length, 0]] : []
  for (let run = runs.pop(); run !== undefined; run = runs.pop()) {
    const [from, to] = run
    const depth = sharedDepth(keys, list, run)
    const hasEnded = endsBy(keys, list, run, depth)
    for (let at = from; at < to; at++) {
      const key = list[at] as KeyId
      const start = keys.start(key)
      const length = keys.length(key)
      // Keys that have ended differ only in the number of zeros at their ends.
      words[at] = hasEnded ? length : firstWord(keys.data(key), start + depth, start + length)
    }
    if (to - from <= shortRunKeys) insertionSort(columns, run)
    else radixSort(columns, spare, run)
    if (hasEnded) continue
    for (let first = from, next = from; first < to; first = next) {
      while (next < to && words[next] === words[first]) next++
      if (next - first > 1) runs.push([first, next, depth + 4])
    }
  }
}

function sharedDepth(keys: KeyTable, list: Int32Array, [from, to, depth]: Run): number {
  let shared = depth + skippedBytesMax
  for (let at = to - 1; at > from && shared > depth; at--)
    shared = keys.sharedLength(list[from] as KeyId, list[at] as KeyId, depth, shared)
  return shared
}

function endsBy(keys: KeyTable, list: Int32Array, [from, to]: Run, depth: number): boolean {
  for (let at = from; at < to; at++) if (keys.length(list[at] as KeyId) > depth) return false
  return true
}

function insertionSort({ list, words }: Columns, [from, to]: Run): void {
  for (let next = from + 1; next < to; next++) {
    const key = list[next] as number
    const word = words[next] as number
    let at = next
    for (; at > from && (words[at - 1] as number) > word; at--) {
      list[at] = list[at - 1] as number
      words[at] = words[at - 1] as number
    }
    list[at] = key
    words[at] = word
  }
}

function radixSort(columns: Columns, spare: Columns, run: Run): void {
  sortByByte(columns, spare, run, 0)
  sortByByte(spare, columns, run, 8)
  sortByByte(columns, spare, run, 16)
  sortByByte(spare, columns, run, 24)
}

/** For each value of a byte: first how many words have it, then the place for the next of them. */
const places = new Int32Array(256)

/** A stable counting sort by one byte of the words. */
function sortByByte({ list, words }: Columns, target: Columns, [from, to]: Run, shift: number): void {
  places.fill(0)
  for (let at = from; at < to; at++) {
    const byte = ((words[at] as number) >>> shift) & 0xff
    places[byte] = (places[byte] as number) + 1
  }
  for (let byte = 0, place = from; byte < places.length; byte++) {
    const count = places[byte] as number
    places[byte] = place
    place += count
  }
  for (let at = from; at < to; at++) {
    const byte = ((words[at] as number) >>> shift) & 0xff
    const place = places[byte] as number
    places[byte] = place + 1
    target.list[place] = list[at] as number
    target.words[place] = words[at] as number
  }
}
