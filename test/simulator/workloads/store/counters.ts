/**
 * The simulator's counter workload. A program increments one key and `store.add` another, so that any repeated execution of
 * a command shows.
 */
import { ProgramError } from '../../../../execution/index.ts'
import type { Program } from '../../../../execution/index.ts'
import type { WorkloadOperation } from './operation.ts'

const keys = ['c1', 'c2']

/** Counts in keys: `increment` with a key adds one and returns the sum. */
export const counterProgram: Program = {
  name: 'counter',
  version: 1,
  methods: {
    increment(tx, key) {
      if (typeof key !== 'string') throw new ProgramError('KeyNeeded')
      const before = tx.get(key)
      const sum = (before === undefined ? 0 : Number(new TextDecoder().decode(before))) + 1
      tx.put(key, String(sum))
      return sum
    },
  },
}

export const incrementOperation: WorkloadOperation = {
  name: 'increment',
  weight: 0.25,
  async run(context) {
    const key = context.world.random.pick(keys)
    await context.record('increment', key, undefined, async () => {
      const { programs, store } = context.connection
      const sum =
        key === keys[0]
          ? await programs.call('counter', 'increment', key, context.options)
          : (await store.add(key, 1, context.options)).value
      return { result: String(sum) }
    })
  },
}
