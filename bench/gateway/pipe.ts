/**
 * A minimal TCP proxy, the baseline of the gateway benchmark: `pipe.js PORT TARGET` forwards bytes without parsing
 * them.
 */
import { connect, createServer } from 'node:net'

const [port, target] = process.argv.slice(2).map(Number)
createServer({ noDelay: true }, (caller) => {
  const app = connect({ host: '127.0.0.1', port: target ?? 0, noDelay: true })
  for (const [from, to] of [
    [caller, app],
    [app, caller],
  ] as const) {
    from.on('data', (bytes) => to.write(bytes))
    from.on('error', () => undefined).on('close', () => to.destroy())
  }
}).listen(port, '127.0.0.1')
