/** A test service whose instances are stopped, killed and restarted under load. */
import { setTimeout as delay } from 'node:timers/promises'
import { createApp } from 'nitrostate/service'

const slowMs = 20

await createApp({
  name: 'worker',
  metadata: { pid: String(process.pid) },
  plugins: [{ name: 'tell', ready: () => console.log('ready') }],
})
  .handle({
    hello: ({ name }: { name: string }) => ({ message: `Hello ${name}` }),
    async slow() {
      await delay(slowMs)
      return process.pid
    },
  })
  .run()
console.log('over')
