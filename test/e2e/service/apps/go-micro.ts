/** A port of Go Micro v5's introductory service, which the test calls with `curl`. */
import { createApp } from 'nitrostate/service'

await createApp({ name: 'helloworld', listen: 8080 })
  .handle({ greeting: ({ name }: { name: string }) => ({ message: `Hello ${name}` }) })
  .run()
