/** A paused queue whose jobs have priorities and attempts of their own. Writing it needs flag 26. */
import { print, until } from '../../0.2.0/engine/output.ts'
import { centuryMs } from '../../0.3.0/state/subject.ts'
import type { Context, Subject } from '../../0.3.0/state/subject.ts'

const printsOf = ({ app }: Context) => app.queue<string>('prints')

export const queues: Subject = {
  async write(context) {
    const prints = printsOf(context)
    await prints.add('jammed', { id: 'jammed', priority: 3, attempts: 1 })
    const failing = prints.work(() => Promise.reject(new Error('no paper')))
    await until('the job has failed', async () => (await prints.status()).failed === 1)
    await failing.close()
    await prints.pause()
    await prints.addMany([
      { id: 'slow', data: 'slow', priority: 9, key: 'ada' },
      { id: 'urgent', data: 'urgent, but behind its key', priority: 1, key: 'ada' },
      { id: 'soon', data: 'soon', priority: 2, attempts: 7 },
      { id: 'plain', data: 'without a priority' },
      { id: 'late', data: 'late', priority: 1, delayMs: centuryMs },
    ])
  },

  async read(context) {
    const prints = printsOf(context)
    const { waiting, delayed, failed, paused } = await prints.status()
    print('prints', { waiting, delayed, failed, paused })
    for (const state of ['waiting', 'delayed', 'failed'] as const) {
      const { jobs } = await prints.jobs(state)
      for (const { id, key, priority, attempts, maxAttempts } of jobs.toSorted((a, b) => a.id.localeCompare(b.id)))
        print(state, { id, key, priority, attempts, maxAttempts })
    }
  },

  async extend(context) {
    const prints = printsOf(context)
    const order: string[] = []
    await prints.retry('jammed')
    await using worker = prints.work(({ data }) => void order.push(data))
    await worker.ready()
    await prints.resume()
    await until('the due jobs are done', () => prints.status().then(({ waiting, running }) => waiting + running === 0))
    print('the jobs ran in the order', order)
  },
}
