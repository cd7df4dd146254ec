/**
 * Implements `Observe` of etcd's Election service: streams the current leader, then each proclamation and each later
 * leader.
 */
import { isNitroError } from '../../../../../base/index.ts'
import type { DecodedEvent, KvEntry } from '../../../../../execution/codec.ts'
import type { Engine } from '../../../../api/index.ts'
import type { Backend } from '../node/backend.ts'
import { StreamLogin } from '../node/stream-login.ts'
import type { StreamCall } from '../rpc/call.ts'
import { prefixRange } from '../node/key-range.ts'
import { readRange } from './kv-range.ts'
import { keyValueOf } from './kv-requests.ts'
import type { Encodable } from '../schema/index.ts'

const creditBytes = 64 << 10

/** Sends the leader of the queue with this prefix, and every change, until the caller ends the call. */
export async function observeLeader(
  backend: Backend,
  prefix: Uint8Array,
  call: StreamCall<Encodable<'LeaderResponse'>>,
): Promise<void> {
  const login = await StreamLogin.of(backend, call)
  const range = prefixRange(prefix)
  const lastSent = { key: '', mod: 0 }
  for (;;) {
    const { records, revision } = await login.run(({ engine }) =>
      readRange(engine, { ...range, sort: 'create', limit: 1 }, {}),
    )
    const [leader] = records
    if (leader !== undefined && (leader.modRevision !== lastSent.mod || hexOf(leader.key) !== lastSent.key)) {
      lastSent.key = hexOf(leader.key)
      lastSent.mod = leader.modRevision
      call.send({ header: backend.header(leader.modRevision), kv: keyValueOf(leader) })
    }
    await login.run(({ engine }) => change(engine, range, revision + 1, call, leader))
  }
}

function hexOf(key: Uint8Array): string {
  return Buffer.from(key).toString('hex')
}

/** Waits for an event that may change the leader. */
function change(
  engine: Engine,
  range: ReturnType<typeof prefixRange>,
  fromRevision: number,
  { signal }: StreamCall<unknown>,
  leader: KvEntry | undefined,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const concerns = ({ key }: DecodedEvent): boolean => leader === undefined || hexOf(key) === hexOf(leader.key)
    const handle = engine.watch(
      {
        range,
        fromRevision,
        puts: true,
        deletes: true,
        emits: false,
        previous: false,
        creditBytes,
        progressMs: 0,
      },
      {
        opened: () => {},
        delivered: (delivery) => {
          handle.consumed(delivery.sizeBytes)
          if (delivery.revisions().some(({ events }) => events.some(concerns))) end(resolve)
        },
        progress: () => {},
        // The events were compacted away, but the next read shows the current leader.
        ended: (error) => end(isNitroError(error, 'Compacted') ? resolve : () => reject(error)),
      },
    )
    const end = (then: () => void): void => {
      signal.removeEventListener('abort', aborted)
      handle.close()
      then()
    }
    const aborted = (): void => end(() => reject(signal.reason))
    signal.addEventListener('abort', aborted)
    if (signal.aborted) aborted()
  })
}
