/** A port of Nitro's example of a service that listens on a Unix socket. */
import { createApp } from 'nitrostate/service'

const app = createApp({ name: 'helloworld', listen: 'unix:run/hw.sock' })
app.handle({ Handler: { call: ({ name }: { name: string }) => ({ message: `Hello ${name}` }) } })
await app.run()
