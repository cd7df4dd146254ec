/** A test app that prints how long its first call takes, in milliseconds. */
import { createApp } from 'nitrostate/service'

await using app = createApp({ name: 'first' })
// Connect first, so that only the discovery of one service among many is measured.
await app.start()
await app.state()
const startMs = performance.now()
await app.call(`service-${process.argv[2]}`, 'hello')
console.log(`after ${performance.now() - startMs} ms`)
