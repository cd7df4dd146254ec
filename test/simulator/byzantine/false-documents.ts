/**
 * A simulated Byzantine member that alters one update of a document in the state that it sends. The update is folded
 * already and only watches still get it, so no sum in the metadata covers it, and only the state digest can tell.
 */
import { ByteReader, concatBytes, latin1 } from '../../../base/index.ts'
import type { KvRecord, KvView } from '../../../base/index.ts'
import { readDocumentKey } from '../../../execution/index.ts'
import { SnapshotReceiver, SnapshotSender, nodeCrypto } from '../../../src/disk/index.ts'
import { frameKinds } from '../../../src/wire/index.ts'
import type { ByzantineBehaviour } from './byzantine-member.ts'
import { frameOf, isStateAnswer, withSize } from './false-snapshots.ts'
import { blockOf, recordsIn } from './forged-blocks.ts'

/** The smallest state is requested first, so the member leaves out this record, which the digest ignores. */
const guard = { key: 'a\0later', bytes: 24 }

/** The records of a state, with one bit of the newest folded update flipped. */
export function withAlteredUpdate(state: readonly KvRecord[]): readonly KvRecord[] {
  const blocks = state.map(recordsIn)
  const all = blocks.flat().map((record) => ({ record, ...readDocumentKey(record.key) }))
  const bases = all.filter(({ kind }) => kind === 'base')
  const victim = all.findLast(
    ({ kind, name, revision = 0 }) =>
      kind === 'update' && bases.some((base) => base.name === name && base.record.version >= revision),
  )?.record
  if (victim === undefined) return state
  const last = victim.bytes.length - 1
  victim.bytes = victim.bytes.with(last, (victim.bytes[last] ?? 0) ^ 1)
  return state.map(([key, value], at) => [key, blocks[at]?.includes(victim) ? blockOf(key, blocks[at]) : value])
}

export function falseDocuments(): ByzantineBehaviour {
  const transfers = new Map<number, (chunk: Uint8Array) => void>()
  return {
    rewriteFrame(link, header, payload) {
      if (isStateAnswer(header, payload))
        return [concatBytes([header, withSize(payload, (bytes) => bytes - guard.bytes)])]
      if (header[1] !== frameKinds.snapshotChunk) return undefined
      const reader = new ByteReader(payload)
      const id = reader.uint()
      const send = (number: number, chunk: Uint8Array): void => void link.send(frameOf(header, [id, number], chunk))
      if (reader.uint() === 0) transfers.set(id, alteringRelay(send))
      transfers.get(id)?.(reader.rest().slice())
      return []
    },
  }
}

/** Returns a function that takes the chunks of a snapshot. After the last one, those of the altered snapshot are sent. */
function alteringRelay(send: (number: number, chunk: Uint8Array) => void): (chunk: Uint8Array) => void {
  const records: KvRecord[] = []
  const receiver = new SnapshotReceiver(nodeCrypto, {
    records(batch) {
      for (const { key, value } of batch) if (value && latin1(key) !== guard.key) records.push([key, value])
    },
  })
  const pages: KvView['pages'] = async function* () {
    yield await Promise.resolve([...withAlteredUpdate(records)])
  }
  const take = async (chunk: Uint8Array): Promise<void> => {
    if ((await receiver.accept(chunk)) !== 'done' || receiver.head === undefined) return
    const view = { pages, close: () => Promise.resolve() }
    let number = 0
    for await (const next of new SnapshotSender({ crypto: nodeCrypto, head: receiver.head, view }).stream())
      send(number++, next)
  }
  let taken = Promise.resolve()
  return (chunk) => {
    taken = taken.then(() => take(chunk)).catch(() => undefined)
  }
}
