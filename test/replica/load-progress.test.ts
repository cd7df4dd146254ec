import { expect, test } from 'vitest'
import { LoadProgress } from '../../src/replica/data/load-progress.ts'
import { loadMachine } from '../../src/replica/data/state-reader.ts'

/** Loads pages of 100 bytes, each of which takes a second, as does the last step. */
async function linesOfLoading(pageCount: number) {
  let nowMs = 70_000
  const lines = []
  const logger = { info: ({ bytes, elapsedMs }, message) => lines.push([elapsedMs, bytes, message]) }
  const work = () => (nowMs += 1000)
  const pages = Array.from({ length: pageCount }, () => [[new Uint8Array(10), new Uint8Array(90)]])
  const progress = new LoadProgress({ clock: { monotonicMs: () => nowMs }, logger })
  await loadMachine({ load: work, finishLoad: work }, { pages: (range) => (range ? [] : pages) }, progress)
  return lines
}

test('a long start logs its progress every five seconds, and its end', async () => {
  expect(await linesOfLoading(12)).toEqual([
    [5000, 500, 'loading the state'],
    [10_000, 1000, 'loading the state'],
    [12_000, 1200, 'indexing and verifying the state'],
    [13_000, 1200, 'the state is loaded'],
  ])
})

test('a short start logs no progress', async () => {
  expect(await linesOfLoading(3)).toEqual([])
})
