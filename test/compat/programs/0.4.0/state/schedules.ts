/** The record of a scheduled job whose only run has failed. */
import { print } from '../../0.2.0/engine/output.ts'
import type { Subject } from '../../0.3.0/state/subject.ts'

export const schedules: Subject = {
  write: ({ node }) =>
    new Promise((stopped) => {
      const job = node.sync.once(
        { name: 'report', everyMs: 1000, label: 'web', onError: () => stopped(job.stop()) },
        () => Promise.reject(new Error('no printer')),
      )
    }),

  async read({ node }) {
    for (const { schedule, failures, lastRun } of await node.sync.jobs())
      print('scheduled job', [schedule, failures, lastRun?.outcome, lastRun?.label, lastRun?.error])
  },

  async extend({ node }) {
    print('its record is removed', await node.sync.removeJob('report'))
  },
}
