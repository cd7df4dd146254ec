/** A test app that registers a thousand services from one process. */
import { createApp, service } from 'nitrostate/service'

const app = createApp({ name: 'thousand', plugins: [{ name: 'tell', ready: () => console.log('ready') }] })
for (let number = 0; number < 1000; number++) {
  app.handle(service(`service-${number}`, { hello: { reads: true } }), { hello: () => number })
}
await app.run()
