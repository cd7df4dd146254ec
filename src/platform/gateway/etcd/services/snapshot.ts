/**
 * Implements etcd's `Snapshot` call. It streams a snapshot file of the store in the shape that etcd clients require:
 * padded with zeros to a multiple of 512 bytes, followed by the SHA-256 of all preceding bytes.
 */
import { ByteWriter } from '../../../../../base/index.ts'
import type { Backend } from '../node/backend.ts'
import type { StreamCall } from '../rpc/call.ts'
import type { Encodable } from '../schema/index.ts'

const sectorBytes = 512
/** Size of a chunk's length. No chunk is empty, so the length 0 marks the end of the file. */
const lengthBytes = 4

/** Sends the node's state at its last flush. */
export async function sendSnapshot(
  backend: Backend,
  call: StreamCall<Encodable<'SnapshotResponse'>>,
  version: string,
): Promise<void> {
  const { admin } = await backend.nodeFor(call)
  const hash = backend.crypto.createSha256()
  let sizeBytes = 0
  const send = async (blob: Uint8Array): Promise<void> => {
    sizeBytes += blob.length
    hash.update(blob)
    await sendBlob(blob)
  }
  const sendBlob = async (blob: Uint8Array): Promise<void> => {
    call.send({ header: backend.header(), blob, version })
    await new Promise<void>((resolve) => call.drained(resolve))
    call.signal.throwIfAborted()
  }
  const framed = new ByteWriter()
  for await (const chunk of admin.snapshot({ signal: call.signal })) {
    framed.clear()
    framed.u32(chunk.length)
    framed.raw(chunk)
    await send(framed.view())
  }
  const gap = sectorBytes - ((sizeBytes + lengthBytes) % sectorBytes)
  await send(new Uint8Array(lengthBytes + (gap % sectorBytes)))
  await sendBlob(hash.digest())
}
