/**
 * A process that stands for the network of a data centre. It passes connections on to the ports that its arguments name, and holds
 * all bytes back in each direction for the milliseconds of its first argument.
 */
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import type { AddressInfo, Socket } from 'node:net'
import type { RelayReply } from './messages.ts'

interface Held {
  readonly dueMs: number
  readonly deliver: () => void
}

const host = '127.0.0.1'
/** Timers count whole milliseconds, so the process sleeps instead. Bytes that arrive meanwhile are noticed at most so much later. */
const sleepMsMax = 0.1
/** Linux lets a sleep last about so much longer than it was asked to. */
const timerSlackMs = 0.05

const [delayMs = 0, ...targets] = process.argv.slice(2).map(Number)
const held: Held[] = []
const neverSignalled = new Int32Array(new SharedArrayBuffer(4))

process.once('disconnect', () => process.exit())
process.send?.({ kind: 'relaying', ports: await Promise.all(targets.map(listenFor)) } satisfies RelayReply)

async function listenFor(port: number): Promise<number> {
  const server = createServer({ noDelay: true }, (caller) => {
    const target = connect({ host, port, noDelay: true })
    forward(caller, target)
    forward(target, caller)
  })
  await once(server.listen(0, host), 'listening')
  return (server.address() as AddressInfo).port
}

function forward(from: Socket, to: Socket): void {
  from.on('data', (bytes) => hold(() => to.write(bytes)))
  from.on('close', () => hold(() => to.end()))
  // The event `close` follows.
  from.on('error', () => {})
}

function hold(deliver: () => void): void {
  if (held.length === 0) setImmediate(deliverDue)
  held.push({ dueMs: performance.now() + delayMs - timerSlackMs, deliver })
}

function deliverDue(): void {
  for (let next = held[0]; next !== undefined; next = held[0]) {
    const earlyMs = next.dueMs - performance.now()
    if (earlyMs > 0) {
      Atomics.wait(neverSignalled, 0, 0, Math.min(earlyMs, sleepMsMax))
      setImmediate(deliverDue)
      return
    }
    held.shift()
    next.deliver()
  }
}
