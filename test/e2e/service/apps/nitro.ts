/** A port of Nitro's introductory example: a service and its caller in one process, without a cluster. */
import { createApp } from 'nitrostate/service'

const app = createApp().name('helloworld')
app.handle({ Handler: { call: ({ name }: { name: string }) => ({ message: `Hello ${name}` }) } })
void app.run()
const { message } = await app.call<{ message: string }>('helloworld', 'Handler.Call', { name: 'Alice' })
console.log(message)
