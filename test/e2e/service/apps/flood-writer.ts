/** A test app for backpressure: sends an endless stream to a service that stops reading. */
import { createApp } from 'nitrostate/service'
import { drops, flood } from './drops.ts'

const app = createApp({ name: 'writer' })
console.log('sends')
await app.client(flood).swallow(drops(), { timeoutMs: 60_000 })
