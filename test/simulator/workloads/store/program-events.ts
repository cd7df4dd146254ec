/**
 * The simulator's workload for events that programs emit. Its program writes a key and emits an event to watchers, and
 * sometimes fails after it has done both.
 */
import { ProgramError } from '../../../../execution/index.ts'
import type { Program } from '../../../../execution/index.ts'
import type { WorkloadOperation } from './operation.ts'

const keys = ['t/n1', 't/n2']

/** `post` writes a key and emits an event under it. `fail` does the same and then fails, which undoes both. */
export const noticeProgram: Program = {
  name: 'notice',
  version: 1,
  methods: {
    post: (tx, args) => post(tx, args),
    fail(tx, args) {
      post(tx, args)
      throw new ProgramError('ChangedItsMind')
    },
  },
}

type Post = NonNullable<Program['methods']>[string]

const post: Post = (tx, args) => {
  if (!Array.isArray(args)) throw new ProgramError('ArgumentsNeeded')
  const [key, value] = args as readonly unknown[]
  if (typeof key !== 'string' || typeof value !== 'string') throw new ProgramError('ArgumentsNeeded')
  tx.put(key, value)
  tx.emit(`${key}/seen`, value)
  return tx.revision
}

/** Calls `post` or `fail`. */
export const noticeOperation: WorkloadOperation = {
  name: 'notice',
  weight: 0.1,
  async run(context) {
    const { random, shared, coverage } = context.world
    const key = random.pick(keys)
    const value = context.world.freshValue()
    const method = random.chance(0.3) ? 'fail' : 'post'
    const known = shared.known()
    const client = context.client.name
    context.world.tell({ kind: 'attempt', client, value, keys: [key, `${key}/seen`] })
    const done = await context.attempt(
      'posts',
      () => context.connection.programs.call('notice', method, [key, value], context.options),
      ['ProgramError'],
    )
    if (done === undefined) return
    if ('refused' in done) {
      coverage.hit('program: taken back')
      context.world.tell({ kind: 'undone', client, value })
      return
    }
    coverage.hit('program: emitted an event')
    const changes = [
      { type: 'put', key, value },
      { type: 'emit', key: `${key}/seen`, value },
    ] as const
    const none = { condition: [], succeeded: true, before: [], after: [] } as const
    context.world.tell({ kind: 'write', client, known, revision: Number(done.value), changes, ...none })
  },
}
