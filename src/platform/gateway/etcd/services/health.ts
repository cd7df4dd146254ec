/**
 * The gRPC health service of the etcd gateway, for load balancers. A node is serving while it is ready and knows a
 * leader.
 */
import { pause } from '../../../../waiting/index.ts'
import { RpcError } from '../../../../../net/grpc/index.ts'
import type { Backend } from '../node/backend.ts'
import type { StreamCall } from '../rpc/call.ts'
import { service, stream, unary } from '../rpc/methods.ts'
import type { Method } from '../rpc/methods.ts'
import type { Encodable } from '../schema/index.ts'

const serving = { yes: 1, no: 2, unknownService: 3 } as const
const checkIntervalMs = 1_000

export function healthService(backend: Backend): readonly Method[] {
  const answer = (): Encodable<'HealthCheckResponse'> => ({ status: isServing(backend) ? serving.yes : serving.no })
  return service('grpc.health.v1.Health', [
    unary('Check', ['HealthCheckRequest', 'HealthCheckResponse'], [], async (request) => {
      if (request.service !== '') throw new RpcError('notFound', 'unknown service')
      return answer()
    }),
    stream('Watch', ['HealthCheckRequest', 'HealthCheckResponse'], [], (request, call) =>
      follow(backend, call, request.service === '' ? answer : () => ({ status: serving.unknownService })),
    ),
  ])
}

function isServing(backend: Backend): boolean {
  return backend.hasLeader && backend.status().ready
}

/** Sends the current state, and then the state after each change, until the caller ends the call. */
async function follow(
  backend: Backend,
  call: StreamCall<Encodable<'HealthCheckResponse'>>,
  answer: () => Encodable<'HealthCheckResponse'>,
): Promise<void> {
  const { signal } = call
  let lastSent: number | undefined
  while (!signal.aborted) {
    const { status } = answer()
    if (status !== lastSent) call.send({ status })
    lastSent = status
    await pause(backend.scheduler, checkIntervalMs, signal)
  }
}
