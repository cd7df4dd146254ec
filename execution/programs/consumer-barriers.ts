/**
 * Lifts the barriers of consumer groups that are removed. A consumer keeps one raised for each partition that it owns, so that its
 * successor learns of a crash (`src/platform/service/streams/cluster-backend.ts`). A removed group has no successor to lift them.
 */
import { fromLatin1 } from '../../base/index.ts'
import { cellName, resourceName, syncKinds } from '../format/sync-key.ts'
import type { Meter } from '../fuel/meter.ts'
import { prices } from '../fuel/prices.ts'
import type { KeyId } from '../keys/key-table.ts'
import type { State } from '../keys/state.ts'
import type { Stream } from '../streams/stream.ts'

/** Deletes the raised barriers of a group in one revision. If there are none, the revision stays as it is. */
export function liftConsumerBarriers(state: State, meter: Meter, stream: Stream, group: string): void {
  const slash = stream.name.indexOf('/')
  const namespace = fromLatin1(stream.name.slice(0, slash))
  const prefix = `streams/${stream.name.slice(slash + 1)}/${group}/${stream.number}/`
  const keyOf = (partition: string): string =>
    cellName(resourceName({ kind: syncKinds.barrier, namespace, name: fromLatin1(prefix + partition) }))
  let lifted = 0
  // Keys sort by the length of the name first, and a partition's number has up to three digits.
  for (const digits of [1, 2, 3]) {
    const first = (): KeyId | undefined =>
      state.index.cursor(keyOf('0'.repeat(digits)), `${keyOf('9'.repeat(digits))}\0`, false)()
    for (let key = first(); key !== undefined; key = first()) state.remove(key, state.revision + 1, lifted++)
  }
  meter.charge(prices.operation * (1 + lifted))
  if (lifted > 0) state.revision++
}
