/** An idle app whose memory is measured. It has opened its client or, without a cluster, its in-memory node. */
import { createApp } from 'nitrostate/service'
import type { App } from 'nitrostate/service'

const ready = async (app: App): Promise<void> => {
  await app.state()
  console.log('ready')
}
await createApp({ name: 'idle', plugins: [{ name: 'tell', ready }] })
  .handle({ hello: ({ name }: { name: string }) => ({ message: `Hello ${name}` }) })
  .run()
