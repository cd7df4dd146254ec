/** The serving and subscribing half of our port of Nitro's introductory example. */
import { createApp } from 'nitrostate/service'

const app = createApp().name('helloworld')
app.handle({ Handler: { call: ({ name }: { name: string }) => ({ message: `Hello ${name}` }) } })
app.subscribe('events', (event: { id: string }) => console.log('Received event', event.id))
await app.run()
