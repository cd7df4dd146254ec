/** The half of Nitro's first program that calls and tells. */
import { createApp } from 'nitrostate/service'

const app = createApp()
const { message } = await app.call<{ message: string }>('helloworld', 'Handler.Call', { name: 'Alice' })
console.log(message)
console.log(await app.broadcast('events', { id: '1' }))
await app.close()
