/**
 * The runner's `relay` endpoint, which tunnels a gateway's connections to programs that listen on this host's loopback.
 * The protocol is in `../state/relay-protocol.ts`.
 */
import { connect } from 'node:net'
import type { Socket } from 'node:net'
import { emptyBytes, messageOf } from '../../../../base/index.ts'
import { isLoopback, parseAddress } from '../../../../net/index.ts'
import type { Address } from '../../../../net/index.ts'
import { ServiceError, many, type } from '../../service/index.ts'
import type { Context, Many, Schema } from '../../service/index.ts'
import type { RunningHost } from '../host/host.ts'
import { relayedHeader, relayedPlace } from '../state/relay-protocol.ts'

const bytes: Many<Schema<Uint8Array>> = many(type<Uint8Array>())

export const relayEndpoint: Readonly<Record<'input' | 'output', typeof bytes>> = { input: bytes, output: bytes }

export type Relay = (inputs: AsyncIterable<Uint8Array>, context: Context) => AsyncGenerator<Uint8Array>

/** Makes the handler. It reaches the ports of the host's own instances, and nothing else. */
export function relayTo(host: Pick<RunningHost, 'reports'>): Relay {
  return async function* (inputs, context) {
    const { signal } = context
    const socket = connect({ ...addressFor(host, context), noDelay: true })
    const end = (): void => void socket.destroy()
    socket.on('error', () => undefined)
    signal.addEventListener('abort', end)
    try {
      await accepted(socket)
      yield emptyBytes
      pump(inputs, socket).catch(end)
      yield* received(socket)
    } finally {
      signal.removeEventListener('abort', end)
      end()
    }
  }
}

function addressFor(host: Pick<RunningHost, 'reports'>, { user, headers }: Context): Address {
  // The gateway enforces access to websites. Other users who may call the runner, such as log readers, must not bypass
  // it.
  if (user !== undefined && user !== 'nitro/gateway') {
    throw new ServiceError('NotGateway', 'a runner relays for the gateway alone', { status: 403 })
  }
  const place = relayedPlace(headers.get(relayedHeader) ?? '')
  const report = place && host.reports(place).find(({ instance }) => instance === place.instance)?.report
  // A stopping instance still serves gateways that have not seen its report yet.
  const isListening = (report?.state === 'ready' || report?.state === 'ending') && report.address !== ''
  const address = isListening ? parseAddress(report.address) : undefined
  if (address !== undefined && isLoopback(address.host)) return address
  throw notListening('no such instance listens on this host')
}

function accepted(socket: Socket): Promise<void> {
  return new Promise((resolve, reject) => {
    socket.once('connect', resolve)
    socket.once('close', () => reject(notListening(messageOf(socket.errored ?? 'the caller has left'))))
  })
}

async function pump(inputs: AsyncIterable<Uint8Array>, socket: Socket): Promise<void> {
  for await (const input of inputs) await new Promise((resolve) => void socket.write(input, resolve))
  socket.end()
}

async function* received(socket: Socket): AsyncGenerator<Uint8Array> {
  try {
    yield* socket as AsyncIterable<Uint8Array>
  } catch {
    // Treat a broken connection as a normal end, so that earlier bytes are not lost. HTTP framing detects truncation.
  }
}

function notListening(why: string): ServiceError {
  return new ServiceError('NotListening', why, { status: 503 })
}
