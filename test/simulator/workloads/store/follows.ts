/**
 * The simulator's workload for `store.follow`. A client receives a state and its changes, and reports the resulting
 * state at each revision to the checkers.
 */
import { isNitroError } from '../../../../base/index.ts'
import { createStore } from '../../../../src/store/index.ts'
import type { KeyedRecord } from '../../checkers/facts.ts'
import type { OperationContext, WorkloadOperation } from './operation.ts'
import { recordOf } from './ranges.ts'
import { smallCreditBytes, withCredit } from './watchers.ts'

const prefixes = ['t/', 'lease/', 'r']

/** Follows a prefix for a while, in parallel to the client's next operations. */
export const followOperation: WorkloadOperation = {
  name: 'follow',
  weight: 0.05,
  run(context) {
    void follow(context)
    return Promise.resolve()
  },
}

async function follow(context: OperationContext): Promise<void> {
  const { random, coverage, violations, shared } = context.world
  const prefix = random.pick(prefixes)
  const controller = new AbortController()
  const pauseMs = random.pick([0, 0, 2_500])
  const { scheduler } = context.client.life
  const { engine } = context.connection
  // With little credit, the events for a slow reader stay in the node's history, where compaction may remove them.
  const store = createStore(pauseMs > 0 ? withCredit(engine, smallCreditBytes) : engine, context.client.life)
  const timer = scheduler.after(random.between(2_000, 20_000), () => controller.abort(done))
  const records = new Map<string, KeyedRecord>()
  const tell = (revision: number): void => {
    const sorted = [...records.values()].sort((a, b) => (a.key < b.key ? -1 : 1))
    context.world.tell({ kind: 'follow', client: context.client.name, prefix, revision, records: sorted })
  }
  try {
    for await (const item of store.follow({ prefix }, { signal: controller.signal })) {
      if (item.type === 'reset') {
        coverage.hit('follow: begun anew')
        continue
      }
      if (item.type === 'state') {
        records.clear()
        for (const entry of item.entries) records.set(entry.keyText(), recordOf(entry))
        coverage.hit('follow: state')
      } else {
        for (const event of item.events) {
          if (event.type === 'delete') records.delete(event.keyText())
          else if (event.type === 'put' && event.entry !== undefined)
            records.set(event.keyText(), recordOf(event.entry))
        }
        coverage.hit('follow: events')
      }
      tell(item.revision)
      if (pauseMs > 0 && !shared.hurry) await new Promise<void>((resolve) => void scheduler.after(pauseMs, resolve))
    }
  } catch (error) {
    const expected = error === done || isNitroError(error, 'Closed')
    if (!expected) violations.add('watch guarantees', `following ${prefix} ended: ${String(error)}`)
  } finally {
    timer.cancel()
  }
}

/** The reason with which a follower is stopped. */
const done = new Error('followed long enough')
