/** Records the operations of clients of a virtual cluster, and checks them. With it, your own tests can check linearizability. */
import type { Store } from '../../api/index.ts'
import { isNitroError } from '../../../base/index.ts'
import type { Final } from '../checkers/checkers.ts'
import type { Operation } from './history.ts'
import type { Cluster } from '../cluster/cluster.ts'

/** The methods of a recorded store. Each value may be put only once in a run, because it identifies the write that a read saw. */
export type RecordedStore = Pick<Store, 'put' | 'get' | 'delete'>

/**
 * Wraps the store of a client, so that all its operations are recorded in the history of the cluster. Keys and values are text.
 *
 * Put each value only once, and call `checkHistory` at the end.
 */
export function recordStore(world: Cluster, client: string, store: Store): RecordedStore {
  const { history } = world
  const settle = async <T>(operation: Operation, answer: Promise<T>, told: (value: T) => void): Promise<T> => {
    try {
      const value = await answer
      told(value)
      return value
    } catch (error) {
      history.gaveUp(operation, !isNitroError(error) || error.executed !== 'no')
      throw error
    }
  }
  const text = (value: string | Uint8Array): string =>
    typeof value === 'string' ? value : new TextDecoder().decode(value)
  return {
    put(key, value, options) {
      const operation = history.begin(client, 'put', text(key), text(value))
      return settle(operation, store.put(key, value, options), ({ revision }) =>
        history.answered(operation, undefined, revision),
      )
    },
    get(key, options) {
      // Such reads may see an old state, so they are not recorded.
      if (options?.consistency === 'committed') return store.get(key, options)
      const operation = history.begin(client, 'get', text(key))
      return settle(operation, store.get(key, options), (entry) =>
        history.answered(operation, entry?.text(), entry?.modRevision),
      )
    },
    delete(key, options) {
      const operation = history.begin(client, 'delete', text(key))
      return settle(operation, store.delete(key, options), ({ revision, deleted }) =>
        history.answered(operation, undefined, revision, deleted > 0),
      )
    },
  }
}

/**
 * Ends a recorded run: reads every key once more, runs all checkers, and resolves with the violations, each as a sentence.
 * The checkers require one leader per term, equal states, a linearizable history, and that no acknowledged write is lost and no node ends by itself.
 * The cluster must be able to answer. Call this function only once.
 */
export async function checkHistory(world: Cluster): Promise<readonly string[]> {
  const { history } = world
  const client = await world.answer(world.client('checker').connect())
  const recorded = recordStore(world, 'checker', client.store)
  const finals = new Map<string, Final | undefined>()
  for (const key of history.keys()) {
    const entry = await world.answer(recorded.get(key))
    finals.set(key, entry === undefined ? undefined : { value: entry.text(), revision: entry.modRevision })
  }
  await world.answer(client.close())
  world.checkers.finished({ history, finals })
  return world.violations.found
}
