/** etcd's Lock service. It runs etcd's lock recipe on the server. */
import { emptyBytes } from '../../../../../base/index.ts'
import { decodeDeleteResult, encodeDeleteArgs } from '../../../../../execution/codec.ts'
import type { Backend } from '../node/backend.ts'
import { StreamLogin } from '../node/stream-login.ts'
import type { CallContext } from '../rpc/call.ts'
import { keyRangeOf } from '../node/key-range.ts'
import { service, unary } from '../rpc/methods.ts'
import type { Method } from '../rpc/methods.ts'
import { Queue } from './queue.ts'
import type { Decoded, Encodable } from '../schema/index.ts'

export function lockService(backend: Backend): readonly Method[] {
  return service('v3lockpb.Lock', [
    unary('Lock', ['LockRequest', 'LockResponse'], ['/v3/lock/lock'], (request, call) => lock(backend, request, call)),
    unary('Unlock', ['UnlockRequest', 'UnlockResponse'], ['/v3/lock/unlock'], (request, call) =>
      unlock(backend, request, call),
    ),
  ])
}

async function lock(
  backend: Backend,
  { name, lease }: Decoded<'LockRequest'>,
  call: CallContext,
): Promise<Encodable<'LockResponse'>> {
  const queue = new Queue(await StreamLogin.of(backend, call), name.slice())
  const waiter = await queue.enter(lease, emptyBytes, call)
  await queue.waitUntilFirst(waiter, call)
  return { header: backend.header(), key: waiter.key }
}

async function unlock(
  backend: Backend,
  { key }: Decoded<'UnlockRequest'>,
  call: CallContext,
): Promise<Encodable<'UnlockResponse'>> {
  const args = encodeDeleteArgs(keyRangeOf(key, emptyBytes))
  const { engine } = await backend.nodeFor(call)
  const payload = await engine.command('kv', 'delete', args, { timeoutMs: call.timeoutMs })
  const { revision } = decodeDeleteResult(payload)
  return { header: backend.writeHeader(revision) }
}
