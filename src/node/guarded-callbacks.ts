/** Keeps the errors of the callbacks among a node's options away from the member, which would stop or end the process. */
import { bindContext } from '../../base/index.ts'
import type { Logger, Metrics } from '../../base/index.ts'
import type { TextSocket } from '../../net/node.ts'
import { arePulled } from '../replica/index.ts'
import { Reporter, catching, guardedMetrics, warnOfFailed } from '../waiting/index.ts'
import type { NodeOptions } from './options.ts'

type Handlers = Pick<NodeOptions, 'http' | 'http2' | 'webSocket'>

export function guardedNodeMetrics(metrics: Metrics): Metrics {
  const guarded = guardedMetrics(metrics)
  return arePulled(metrics) ? Object.assign(guarded, { measureOnRead: metrics.measureOnRead.bind(metrics) }) : guarded
}

export function guardedPrint(print: NodeOptions['print']): NodeOptions['print'] {
  return print && bindContext((text, program) => catching(() => print(text, program), warnOfFailed('print')))
}

/** A handler that fails loses its connection. */
export function guardedHandlers({ http, http2, webSocket }: Handlers, logger: Logger): Handlers {
  const run = (connection: { destroy(): void }, handler: () => unknown): void =>
    catching(handler, (error) => {
      new Reporter(logger).error(error, "a handler on the node's port has failed")
      connection.destroy()
    })
  return {
    http: http && ((request, response) => run(response, () => http(request, response))),
    http2: http2 && ((socket) => run(socket, () => http2(socket))),
    webSocket:
      webSocket &&
      ((request) => {
        let take: ReturnType<typeof webSocket>
        run(request.socket, () => (take = webSocket(request)))
        return (
          take &&
          ((socket) =>
            run(request.socket, () => take?.(guardedSocket(socket, (handler) => run(request.socket, handler)))))
        )
      }),
  }
}

function guardedSocket(socket: TextSocket, run: (handler: () => unknown) => void): TextSocket {
  const start = socket.start.bind(socket)
  socket.start = (handlers) =>
    start({
      message: (message) => run(() => handlers.message(message)),
      drain: () => run(() => handlers.drain()),
      close: () => run(() => handlers.close()),
    })
  return socket
}
