/** An idle app whose memory is measured. If it has a cluster, it has opened its client. */
import { createApp } from 'nitrostate/service'

const ready = (): void => console.log('ready')
await createApp({ name: 'idle', plugins: [{ name: 'tell', ready }] })
  .handle({ hello: ({ name }: { name: string }) => ({ message: `Hello ${name}` }) })
  .run()
