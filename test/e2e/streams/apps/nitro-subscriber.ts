/** The half of Nitro's first program that answers and listens. */
import { createApp } from 'nitrostate/service'

const app = createApp().name('helloworld')
app.handle({ Handler: { call: ({ name }: { name: string }) => ({ message: `Hello ${name}` }) } })
app.subscribe('events', (event: { id: string }) => console.log('Received event', event.id))
await app.run()
