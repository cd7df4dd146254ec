/** The requests of one client, in Node and in the web page alike. It checks every answer. */
import type { Store } from 'nitrostate'

/** So many keys are written side by side, and so a frame has about so many commands. */
export const keysOfClient = 10

/** The number of requests that {@link work} makes. */
export const requestsOf = (rounds: number): number => 2 * rounds * keysOfClient

/**
 * Writes the numbers from 1 to `rounds` to each key below `prefix`, and reads each back. A put that was lost or executed
 * twice shows in the key's version. Resolves with a line for each wrong answer.
 */
export async function work(store: Store, prefix: string, rounds: number): Promise<string[]> {
  const wrong: string[] = []
  const write = async (key: string): Promise<void> => {
    for (let round = 1; round <= rounds; round++) {
      const { revision } = await store.put(key, String(round))
      const entry = await store.get(key)
      const found = `value ${entry?.text()}, version ${entry?.version}, revision ${entry?.modRevision}`
      const expected = `value ${round}, version ${round}, revision ${revision}`
      if (found !== expected) wrong.push(`${key} has ${found}, and not ${expected}`)
    }
  }
  await Promise.all(Array.from({ length: keysOfClient }, (_, at) => write(`${prefix}/${at}`)))
  return wrong
}
