/** A replica with its node in a thread, which answers a request only after SIGTERM. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { handleShutdown, openNode } from '../../../src/index.ts'

const node = await openNode({ thread: true })
async function answer(response) {
  const signalled = once(process, 'SIGTERM')
  process.stdout.write('request\n')
  await signalled
  response.end(String((await node.store.put('key', 'value')).revision))
}
const server = createServer((_request, response) => void answer(response))
handleShutdown(node, {
  server,
  beforeClose: async () => void process.stdout.write(`${(await node.store.get('key')).text()}\n`),
})
await node.ready()
await once(server.listen(0, '127.0.0.1'), 'listening')
process.stdout.write(`${server.address().port}\n`)
