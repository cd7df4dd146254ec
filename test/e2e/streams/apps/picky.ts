/**
 * A stream consumer for the test of dead letters. It prints each event that it begins. One event makes its handler
 * throw, and one ends its process.
 */
import { writeSync } from 'node:fs'
import { createApp } from 'nitrostate/service'

const app = createApp({ name: 'picky' })
app.stream<string>('meals').consume(
  'eaters',
  ({ value }) => {
    writeSync(1, `${value}\n`)
    if (value === 'bitter') throw new Error('this is bitter')
    if (value === 'poison') process.kill(process.pid, 'SIGKILL')
  },
  { from: 'earliest', attempts: 5, ttlMs: 1_500 },
)
await app.run()
