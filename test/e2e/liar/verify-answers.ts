/** Checks the results of a BFT client that asks several members, one of which gives false answers. */
import type { Client } from '../../../src/client/index.ts'
import type { Ledger } from '../failover/writers.ts'
import { expect } from '../harness/index.ts'

const lanes = 100
const timeoutMs = 60_000

/** Makes `requests` requests, following each put with a read of its key. Fails on a wrong answer. */
export async function verifyAnswers(client: Client, ledger: Ledger, requests: number): Promise<string> {
  let left = requests
  const lane = async (key: string): Promise<void> => {
    for (; left > 0; left -= 2) {
      const [value, begun] = [`${key} with ${left} to go`, ledger.now]
      const { revision } = await client.store.put(key, value, { timeoutMs })
      ledger.put(key, value, revision, begun)
      const entry = await client.store.get(key, { timeoutMs })
      const isRight = entry?.text() === value && entry.modRevision === revision
      expect(isRight, () => `${key} is ${entry?.text()} of ${entry?.modRevision}, not ${value} of ${revision}`)
    }
  }
  const beganMs = performance.now()
  await Promise.all(Array.from({ length: lanes }, (_, at) => lane(`asked/${at}`)))
  return `${((performance.now() - beganMs) / 1_000).toFixed(1)} s`
}
