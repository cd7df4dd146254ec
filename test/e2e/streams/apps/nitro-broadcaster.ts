/** The calling and broadcasting half of our port of Nitro's introductory example. */
import { createApp } from 'nitrostate/service'

const app = createApp()
const { message } = await app.call<{ message: string }>('helloworld', 'Handler.Call', { name: 'Alice' })
console.log(message)
console.log(await app.broadcast('events', { id: '1' }))
await app.close()
