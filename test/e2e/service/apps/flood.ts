/** A test service for backpressure: sends as much as flow control allows, and reads only one message. */
import { createApp } from 'nitrostate/service'
import { drops, flood, takeOne } from './drops.ts'

await createApp({ plugins: [{ name: 'tell', ready: ({ address }) => console.log(`${address}\nready`) }] })
  .handle(flood, { pour: drops, swallow: takeOne })
  .run()
