/**
 * Provides `context.txn()` to handlers. Most handlers never use it, so the app's engine is obtained only when a
 * transaction commits.
 */
import { NitroError } from '../../../../base/index.ts'
import type { Clock, Scheduler } from '../../../../base/index.ts'
import type { Engine, StoreTxn } from '../../../api/index.ts'
import { createStore } from '../../../store/index.ts'
import { noCluster } from '../no-cluster.ts'

/** Begins a transaction, which can be built before there is an engine. */
export type BeginTxn = () => StoreTxn

export function lazyTxnFactory(
  engine: (() => Promise<Engine>) | undefined,
  clock: Clock,
  scheduler: Scheduler,
): BeginTxn {
  if (engine === undefined) {
    return () => {
      // As `InvalidArgument`, the error would tell the caller that its input was wrong.
      throw new NitroError('Unavailable', noCluster('context.txn()').message)
    }
  }
  const late: Engine = {
    command: async (...request) => (await engine()).command(...request),
    query: async (...request) => (await engine()).query(...request),
    watch: () => {
      throw new NitroError('InvalidArgument', 'a transaction watches nothing')
    },
  }
  const store = createStore(late, { clock, scheduler })
  return () => store.txn()
}
