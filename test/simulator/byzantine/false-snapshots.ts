/**
 * A simulated Byzantine member that sends a forged snapshot to members that need a state transfer. It reports the
 * correct digest of the honest state, and understates the size of its copy so that it is asked first.
 */
import { ByteReader, ByteWriter, concatBytes, utf8 } from '../../../base/index.ts'
import type { KvRecord } from '../../../base/index.ts'
import { EntryBuilder, Machine, writePut } from '../../../execution/index.ts'
import { SnapshotReceiver, SnapshotSender, nodeCrypto } from '../../../src/disk/index.ts'
import type { SnapshotHead } from '../../../src/disk/index.ts'
import { frameKinds } from '../../../src/wire/index.ts'
import { payloadKinds } from './byzantine-member.ts'
import type { ByzantineBehaviour } from './byzantine-member.ts'

const answer = 1

export function falseSnapshots(): ByzantineBehaviour {
  const receivers = new Map<number, SnapshotReceiver>()
  return {
    rewriteFrame(link, header, payload) {
      if (isStateAnswer(header, payload))
        return [concatBytes([header, withSize(payload, (bytes) => Math.floor(0.75 * bytes))])]
      if (header[1] !== frameKinds.snapshotChunk) return undefined
      const reader = new ByteReader(payload)
      const id = reader.uint()
      const number = reader.uint()
      // The receiver reports the snapshot's head only once the data after it has arrived.
      if (number === 0) {
        const head = async (found: SnapshotHead): Promise<void> => {
          let sent = 0
          for await (const chunk of chunksOf(found)) link.send(frameOf(header, [id, sent++], chunk))
        }
        receivers.set(id, new SnapshotReceiver(nodeCrypto, { head, records: () => undefined }))
      }
      receivers
        .get(id)
        ?.accept(reader.raw(reader.remaining).slice())
        .catch(() => receivers.delete(id))
      return []
    },
  }
}

export function isStateAnswer(header: Uint8Array, payload: Uint8Array): boolean {
  return header[1] === frameKinds.bft && payload[0] === payloadKinds.state && payload[1] === answer
}

export function frameOf(header: Uint8Array, numbers: readonly number[], chunk: Uint8Array): Uint8Array {
  const writer = new ByteWriter(chunk.length + 20)
  writer.raw(header)
  for (const one of numbers) writer.uint(one)
  writer.raw(chunk)
  return writer.take()
}

/** Rewrites a response about a state so that it reports another size. */
export function withSize(payload: Uint8Array, sizeOf: (bytes: number) => number): Uint8Array {
  const bytesAt = payload.length - 8
  const writer = new ByteWriter(payload.length)
  writer.raw(payload.subarray(0, bytesAt))
  writer.u64(sizeOf(new ByteReader(payload, bytesAt).u64()))
  return writer.take()
}

/** A self-consistent snapshot at the same log position that contains a single key. */
function chunksOf(head: SnapshotHead): AsyncIterable<Uint8Array> {
  const { configuration, index, term } = head
  const machine = new Machine({ readBlock: () => undefined })
  machine.finishLoad()
  machine.applyConfiguration(1, term, configuration)
  while (machine.appliedIndex < index - 1) machine.skipEntry(machine.appliedIndex + 1, term)
  const command = new ByteWriter(64)
  const entry = new EntryBuilder()
  writePut(command, undefined, utf8('false'), utf8('false'))
  entry.add(command.take())
  machine.startEntry(index, term, entry.finish(0, 0))
  while (machine.step(() => undefined));
  machine.finishEntry()
  const records = (machine.seal()?.changes ?? []).flatMap(({ key, value }): KvRecord[] => (value ? [[key, value]] : []))
  const view = {
    async *pages() {
      await Promise.resolve()
      yield records
    },
    close: () => Promise.resolve(),
  }
  return new SnapshotSender({ crypto: nodeCrypto, head, view }).stream()
}
