/** The program that keeps the queues of BullMQ. */
import { bullmqKeyPrefix, bullmqProgramName } from '../../../execution/index.ts'
import type { Program } from '../../../execution/index.ts'

export const bullmqProgram: Program = {
  name: bullmqProgramName,
  version: 1,
  methods: { add: (tx, text) => tx.put(`${bullmqKeyPrefix}last`, JSON.stringify(text)) },
  queries: { read: (view) => view.get(`${bullmqKeyPrefix}last`) ?? null },
}
