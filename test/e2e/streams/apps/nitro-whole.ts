/** A port of Nitro's introductory example with all six of its operations, in one process and without a cluster. */
import { createApp } from 'nitrostate/service'

const app = createApp().name('helloworld')
app.handle({ Handler: { call: ({ name }: { name: string }) => ({ message: `Hello ${name}` }) } })
app.subscribe('events', (event: { id: string }) => console.log('Received event', event.id))
void app.run()
const { message } = await app.call<{ message: string }>('helloworld', 'Handler.Call', { name: 'Alice' })
console.log(message)
console.log(await app.broadcast('events', { id: '1' }))
