/** A worker whose transactions write a key for each job, without a condition, so that its version counts the effects. */
import { openSync, writeSync } from 'node:fs'
import { put } from 'nitrostate/client'
import { FinalError, createApp } from 'nitrostate/service'
import { hasTransaction, kindOf, ttlMs } from '../plan.ts'

const handled = openSync('handled', 'a')
const app = createApp({ name: 'queue-worker', plugins: [{ name: 'tell', ready: () => console.log('ready') }] })
const receipts = app.queue<number>('receipts')

app.queue<number>('orders').work(
  async ({ data, attempt }, context) => {
    if (!hasTransaction(data)) {
      // A kill can cut a write short, so a number counts only between its brackets.
      writeSync(handled, `[${data}]`)
      return
    }
    const kind = kindOf(data)
    if (kind === 'fails for good') throw new FinalError(kind)
    if (kind === 'fails once' && attempt === 1) throw new Error(kind)
    const more = kind === 'adds a receipt' ? [receipts.added(data)] : []
    await context
      .txn()
      .then(put(`effects/${data}`, String(attempt)), ...more)
      .commit()
    if (kind === 'fails after its transaction') throw new Error(kind)
  },
  { concurrency: 200, ttlMs, backoff: { initialMs: 100 } },
)

await app.run()
