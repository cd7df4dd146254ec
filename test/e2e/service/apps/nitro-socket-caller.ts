/** A port of Nitro's example that calls a service at the address of a Unix socket. */
import { createApp } from 'nitrostate/service'

const address = 'unix:run/hw.sock'
const { message } = await createApp().call<{ message: string }>(
  'helloworld',
  'Handler.Call',
  { name: 'Alice' },
  { address },
)
console.log(message)
