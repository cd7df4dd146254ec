/** Measures how many small puts a store takes in a second. */
import type { Store } from '../../src/index.ts'

const value = new Uint8Array(100)
const keys = 10_000

export async function putsPerSecond(store: Store, writers: number, seconds: number): Promise<number> {
  const startMs = performance.now()
  const endMs = startMs + 1000 * seconds
  let puts = 0
  const write = async (): Promise<void> => {
    while (performance.now() < endMs) await store.put(`key/${puts++ % keys}`, value)
  }
  await Promise.all(Array.from({ length: writers }, write))
  return (1000 * puts) / (performance.now() - startMs)
}
