/** Queues with jobs in every state, jobs that wait behind their key, and a job whose worker has gone. */
import { put } from 'nitrostate'
import { print, until } from '../../0.2.0/engine/output.ts'
import { centuryMs } from '../../0.3.0/state/subject.ts'
import type { Subject } from '../../0.3.0/state/subject.ts'

export const queues: Subject = {
  async write({ app, node }) {
    const mails = app.queue<string>('mails')
    await mails.addMany(['retried', 'discarded'].map((id) => ({ id, data: `to be ${id}` })))
    const failing = mails.work(() => Promise.reject(new Error('no such address')), { attempts: 1 })
    await until('two jobs have failed', async () => (await mails.status()).failed === 2)
    await failing.close()
    await mails.addMany(['first', 'second'].map((id) => ({ id, key: 'ada', data: `${id} of ada` })))
    await mails.add('much later', { id: 'late', at: new Date('2100-06-01') })
    await mails.add('never', { id: 'cancelled', delayMs: centuryMs })
    await node.store
      .txn()
      .then(put('default/order', 'paid'), mails.added('a receipt', { id: 'receipt' }))
      .commit()

    const reports = app.queue('reports')
    await reports.add({ rows: 2n ** 60n, head: new Uint8Array([1, 2]) }, { id: 'running' })
    await new Promise<void>((begun) => void reports.work(() => new Promise(() => begun()), { ttlMs: 1000 }))
  },

  async read({ app }) {
    const mails = app.queue<string>('mails')
    const { waiting, running, delayed, failed } = await mails.status()
    print('queue', { waiting, running, delayed, failed })
    for (const state of ['waiting', 'delayed', 'failed'] as const) {
      const { jobs } = await mails.jobs(state)
      for (const { id, key, data, attempts, reason } of jobs.toSorted((a, b) => a.id.localeCompare(b.id)))
        print(state, { id, key, data, attempts, reason })
    }
    print('the late job is due in', (await mails.get('late'))?.at.toISOString().slice(0, 4))
    print('the job that was running', (await app.queue('reports').get('running'))?.data)
  },

  async extend({ app, node }) {
    const mails = app.queue<string>('mails')
    print('a known id is added', (await mails.add('again', { id: 'late' })).added)
    print('retry, discard and cancel', [
      await mails.retry('retried'),
      await mails.discard('discarded'),
      await mails.cancel('cancelled'),
    ])
    const worker = mails.work(async ({ id, key = id, data, attempt }, context) => {
      const before = (await node.store.get(`default/sent/${key}`))?.text() ?? ''
      await context
        .txn()
        .then(put(`default/sent/${key}`, `${before}${data}, attempt ${attempt};`))
        .commit()
    })
    const reports = app.queue('reports')
    const reporter = reports.work(() => {})
    for (const queue of [mails, reports])
      await until('the due jobs are done', () => queue.status().then(({ waiting, running }) => waiting + running === 0))
    await Promise.all([worker.close(), reporter.close()])
    for (const entry of (await node.store.range({ prefix: 'default/sent/' })).entries) print('sent', entry.text())
  },
}
