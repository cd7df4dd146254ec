/** A minimal gateway for tests: forwards a call on behalf of the user named on the command line. */
import { createApp } from 'nitrostate/service'

await using app = createApp({ name: 'gateway' })
try {
  const { body } = await app.forward({
    service: 'helloworld',
    endpoint: 'Call',
    contentType: 'application/json',
    body: Buffer.from('{"name":"gate"}'),
    onBehalfOf: process.argv[2],
  })
  console.log(`answer: ${Buffer.from(body as Uint8Array).toString()}`)
} catch (error) {
  console.log(`refused: ${String(error)}`)
}
