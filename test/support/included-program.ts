/** A small program under the name of the included one, so that tests of its activation do not depend on BullMQ's operations. */
import { text } from '../../base/index.ts'
import { bullmqKeyPrefix, bullmqProgramName } from '../../execution/index.ts'
import type { Program } from '../../execution/index.ts'

export const counterKey = `${bullmqKeyPrefix}count`

export const includedCounter: Program = {
  name: bullmqProgramName,
  version: 1,
  methods: {
    add(tx) {
      const count = Number(text(tx.get(counterKey) ?? new Uint8Array())) + 1
      tx.put(counterKey, String(count))
      return count
    },
    clear: (tx) => tx.delete(counterKey),
  },
  queries: { read: (view) => Number(text(view.get(counterKey) ?? new Uint8Array())) },
}
