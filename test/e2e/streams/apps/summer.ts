/**
 * A test consumer in two consumer groups. `sums` keeps a sum for each key with `context.txn()`. `plain` uses no
 * transactions, and logs the start and end of each event to the file in the first argument. The second argument is the
 * TTL in milliseconds.
 */
import { openSync, writeSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { put } from 'nitrostate/client'
import { createApp } from 'nitrostate/service'

const [path = '', ttl] = process.argv.slice(2)
const diary = openSync(path, 'a')
const options = { from: 'earliest', ttlMs: Number(ttl) } as const

const app = createApp({ name: 'summer', plugins: [{ name: 'tell', ready: () => console.log('ready') }] })
const { store } = await app.state()
const amounts = app.stream<{ readonly number: number; readonly amount: number }>('amounts', { partitions: 32 })

amounts.consume(
  'sums',
  async ({ key, value }, context) => {
    const [sum = 0, count = 0, misplaced = 0] = (await store.get(`sums/${key}`))?.text().split(' ').map(Number) ?? []
    const next = [sum + value.amount, count + 1, misplaced + (value.number === count ? 0 : 1)]
    await context
      .txn()
      .then(put(`sums/${key}`, next.join(' ')))
      .commit()
  },
  options,
)

amounts.consume(
  'plain',
  async ({ sequence }) => {
    const begunMs = performance.now()
    await sleep(2)
    writeSync(diary, `begun ${sequence} ${begunMs}\n`)
    setImmediate(() => writeSync(diary, `ended ${sequence} ${performance.now()}\n`))
  },
  options,
)

await app.run()
