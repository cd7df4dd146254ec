/** A test app that calls our port of Go Micro's Function example. */
import { createApp } from 'nitrostate/service'

await using app = createApp({ cluster: ['127.0.0.1:7401'] })
console.log((await app.call<{ greeting: string }>('once', 'hello', { name: 'John' }, { wait: true })).greeting)
