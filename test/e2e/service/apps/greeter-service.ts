/** A port of the service of Go Micro's greeter example. */
import { createApp } from 'nitrostate/service'
import { greeter } from './greeter.ts'

const cluster = ['127.0.0.1:7401']

await createApp({ cluster })
  .handle(greeter, {
    hello: ({ name }) => ({ greeting: `Hello ${name}` }),
    async *count({ to }, { signal }) {
      for (let i = 1; i <= to && !signal.aborted; i++) yield i
    },
    async *chat(lines) {
      for await (const line of lines) yield line.toUpperCase()
    },
  })
  .run()
