/**
 * A service that embeds a node: `application.mjs ENTRY OPTIONS`, with the package's entry point and the options of
 * `openNode` as JSON. It writes through its node from `ready()` until SIGTERM. SIGUSR2 blocks it for five seconds.
 */
import { setTimeout as sleep } from 'node:timers/promises'

const [entry, options] = process.argv.slice(2)
const { openNode } = await import(entry)

const log = (fields, msg) => process.stderr.write(`${JSON.stringify({ time: new Date(), ...fields, msg })}\n`)
const logger = { debug() {}, info: log, warn: log, error: log, child: () => logger }

function exit(error) {
  if (error !== undefined) process.stderr.write(`error: ${error.code}: ${error.message}\n`)
  process.exit(error === undefined ? 0 : 1)
}

process.stdin.once('close', () => process.exit(1)).resume()
const node = await openNode({ ...JSON.parse(options), logger }).catch(exit)
void node.stopped.then(exit)

const stopping = new AbortController()
let request = Promise.resolve()
process.once('SIGTERM', () => {
  stopping.abort()
  request.then(() => node.close()).catch(exit)
})
process.on('SIGUSR2', () => {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5_000)
  log({}, 'no longer blocked')
})

for (;;) {
  const error = await node.ready({ timeoutMs: 3_000 }).catch((thrown) => thrown)
  if (error === undefined) break
  if (error.code !== 'Timeout') exit(await node.stopped)
  process.stderr.write(`ready(): ${error.message}\n`)
}
log({}, 'the application serves')

while (!stopping.signal.aborted) {
  request = node.store
    .put(`application/${process.pid}`, 'alive')
    .catch(({ code, message }) => log({ code, message }, 'a request of the application failed'))
  await request
  await sleep(100)
}
