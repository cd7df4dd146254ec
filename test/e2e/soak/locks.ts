/** One round of contention for a lock, judged by the ledger of the scenario `locks`. */
import { put } from '../../../src/client/index.ts'
import type { Client } from '../../../src/client/index.ts'
import { expect } from '../harness/index.ts'
import { hangTimeoutMs } from '../harness/wait.ts'
import { Ledger } from '../locks/ledger.ts'
import { Loops } from './loops.ts'
import type { LoadContext } from './loops.ts'

const prefix = 'Locks'
const everyMs = 300

/** Starts the load, and returns a function that stops and checks it. Each round has a new lock and new keys. */
export function startLocks({ clients, latencies, load }: LoadContext, round: number): () => Promise<string> {
  const name = `lock-${round}`
  const counter = `${prefix}/counter/${name}`
  const ledger = new Ledger()
  const loops = new Loops(load)

  /** Increments the counter under the lock, and tries again after the release, when the guard must refuse it. */
  async function contend({ store, sync }: Client, label: string): Promise<void> {
    const lock = await latencies.time('lock', () => sync.lock(name, { ttlMs: hangTimeoutMs, waitMs: hangTimeoutMs }))
    const { token } = lock
    const guard = lock.guard()
    ledger.note({ kind: 'granted', lock: name, token }, label)
    const increment = async (id: string): Promise<boolean> => {
      const value = Number((await store.get(counter))?.text() ?? 0) + 1
      const entry = put(`${prefix}/increment/${name}/${id}`, JSON.stringify({ value, token }))
      const { succeeded } = await store
        .txn()
        .if(guard)
        .then(put(counter, String(value)), entry)
        .commit()
      ledger.note({ kind: succeeded ? 'acknowledged' : 'refused', lock: name, token, id }, label)
      return succeeded
    }
    try {
      expect(await increment(label), `${name} was lost with token ${token}`)
    } finally {
      await lock.unlock()
    }
    expect(!(await increment(`${label}.late`)), `token ${token} could write after ${name} was released`)
  }

  for (const [at, client] of clients.entries()) loops.start(everyMs, (number) => contend(client, `${at}.${number}`))
  return async () => {
    await loops.stop()
    loops.expectNoFailure()
    await ledger.count(clients[0], prefix, [name], true)
    await clients[0].store.deleteRange({ prefix: `${prefix}/` })
    return ledger.checkTokens()
  }
}
