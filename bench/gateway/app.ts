/** The echo service that the gateway benchmark calls: `app.js NODE PORT`. */
import { createApp } from '../../src/platform/service/index.ts'

const [node = '', port] = process.argv.slice(2)
await createApp({ name: 'greeter', cluster: [node], listen: Number(port) })
  .handle({ hello: ({ name }: { readonly name: string }) => ({ message: name }) })
  .run()
