/** The simulator's register workload: puts of unique values, deletes and linearizable gets on a few keys. */
import type { WorkloadOperation } from './operation.ts'

const keys = ['r1', 'r2', 'r3']

/** Puts a value that no other operation writes. */
export const putOperation: WorkloadOperation = {
  name: 'put',
  weight: 0.35,
  async run(context) {
    const key = context.world.random.pick(keys)
    const value = context.world.freshValue()
    await context.record('put', key, value, async () => {
      const { revision } = await context.connection.store.put(key, value, context.options)
      return { revision }
    })
  },
}

/** Deletes a key, whether it exists or not. */
export const deleteOperation: WorkloadOperation = {
  name: 'delete',
  weight: 0.1,
  async run(context) {
    const key = context.world.random.pick(keys)
    await context.record('delete', key, undefined, async () => {
      const { revision, deleted } = await context.connection.store.delete(key, context.options)
      return { revision, deleted: deleted > 0 }
    })
  },
}

/** Makes a linearizable or leased read of a key. */
export const getOperation: WorkloadOperation = {
  name: 'get',
  weight: 0.3,
  async run(context) {
    const key = context.world.random.pick(keys)
    await context.record('get', key, undefined, async () => {
      const entry = await context.connection.store.get(key, context.readOptions())
      return { result: entry?.text(), revision: entry?.modRevision }
    })
  },
}
